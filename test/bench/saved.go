package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	"github.com/etcdroll/etcdroll/test/lib/measure"
)

// save writes results as JSON into a file below docs, and then their table into its place in evidence.md.
func save(docs, file string, results any, place, table string) error {
	text, err := json.MarshalIndent(results, "", " ")
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(docs, file), append(text, '\n'), 0o644); err != nil {
		return err
	}
	return measure.ReplaceFigures(filepath.Join(docs, "evidence.md"), place, table)
}

func readSaved[Results any](docs, file string) (results Results, err error) {
	text, err := os.ReadFile(filepath.Join(docs, file))
	if err != nil {
		return results, err
	}
	if err := json.Unmarshal(text, &results); err != nil {
		return results, fmt.Errorf("read %s: %w", file, err)
	}
	return results, nil
}

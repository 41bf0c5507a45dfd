package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
)

// save writes results as JSON into a file below docs.
func save(docs, file string, results any) error {
	text, err := json.MarshalIndent(results, "", " ")
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(docs, file), append(text, '\n'), 0o644)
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

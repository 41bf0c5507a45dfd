// Command apidiff compares the Go API of pkg/ in a checkout with a baseline, or writes the baseline.
//
//	apidiff [-write] CHECKOUT BASELINE
package main

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"go/token"
	"go/types"
	"os"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/gcexportdata"
	"golang.org/x/tools/go/packages"
)

func main() {
	write := flag.Bool("write", false, "write the baseline instead of comparing with it")
	flag.Parse()
	if flag.NArg() != 2 {
		fmt.Fprintln(os.Stderr, "usage: apidiff [-write] CHECKOUT BASELINE")
		os.Exit(2)
	}
	run := compare
	if *write {
		run = save
	}
	if err := run(flag.Arg(0), flag.Arg(1)); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func save(checkout, baseline string) error {
	api, err := load(checkout)
	if err != nil {
		return err
	}
	var data bytes.Buffer
	if err := gcexportdata.Write(&data, token.NewFileSet(), api); err != nil {
		return err
	}
	return os.WriteFile(baseline, data.Bytes(), 0o644)
}

// compare returns an error that lists the incompatible changes.
func compare(checkout, baseline string) error {
	data, err := os.ReadFile(baseline)
	if err != nil {
		return err
	}
	released, err := gcexportdata.Read(bytes.NewReader(data), token.NewFileSet(), map[string]*types.Package{}, flatPath)
	if err != nil {
		return fmt.Errorf("read %s: %w", baseline, err)
	}
	present, err := load(checkout)
	if err != nil {
		return err
	}
	var broken []error
	for _, change := range apidiff.Changes(released, present).Changes {
		if !change.Compatible {
			broken = append(broken, errors.New(strings.ReplaceAll(change.Message, exportedPrefix, "")))
		}
	}
	return errors.Join(broken...)
}

// load returns the API of all packages in pkg/ that another module may import.
func load(checkout string) (*types.Package, error) {
	config := &packages.Config{Dir: checkout, Mode: packages.NeedName | packages.NeedTypes | packages.NeedModule}
	loaded, err := packages.Load(config, "./pkg/...")
	if err != nil {
		return nil, err
	}
	if len(loaded) == 0 || packages.PrintErrors(loaded) > 0 {
		return nil, fmt.Errorf("cannot load the packages in %s/pkg", checkout)
	}
	api := newFlat(loaded[0].Module.Path)
	for _, p := range loaded {
		if !strings.Contains(p.PkgPath+"/", "/internal/") {
			api.add(p.Types)
		}
	}
	return api.pkg, nil
}

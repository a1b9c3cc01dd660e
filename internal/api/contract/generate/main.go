// Command generate writes the table of package contract from the OpenAPI document.
//
// Usage:
//
//	generate openapi.yaml table.go
package main

import (
	"fmt"
	"os"
)

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: generate openapi.yaml table.go")
		os.Exit(2)
	}
	if err := run(os.Args[1], os.Args[2]); err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", os.Args[1], err)
		os.Exit(1)
	}
}

func run(source, target string) error {
	document, err := os.ReadFile(source) //nolint:gosec // the developer names the file
	if err != nil {
		return err
	}
	code, err := generate(document)
	if err != nil {
		return err
	}
	return os.WriteFile(target, code, 0o644) //nolint:gosec // source code isn't secret
}

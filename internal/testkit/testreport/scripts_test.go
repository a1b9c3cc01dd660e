package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
)

// TestScripts tries a copy of the scripts in .ci on small checkouts.
func TestScripts(t *testing.T) {
	testscript.Run(t, testscript.Params{
		Dir: "testdata",
		Setup: func(e *testscript.Env) error {
			e.Setenv("TESTUDO_CI_DIR", t.TempDir())
			e.Setenv("HOME", os.DevNull) // so that go and git neither read nor write settings
			return os.CopyFS(filepath.Join(e.WorkDir, ".ci"), os.DirFS("../../../.ci"))
		},
	})
}

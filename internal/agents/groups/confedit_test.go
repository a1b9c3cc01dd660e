package groups

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/testkit/check"
)

func TestReplaceConf_KeepsANewerChange(t *testing.T) {
	dir := t.TempDir()
	check.Must(t, os.MkdirAll(filepath.Join(dir, layout.SharedDir, "web"), dirMode))
	home, err := confine.Open(dir)
	check.Must(t, err)
	defer home.Close()

	check.Must(t, ReplaceConf(home, "web", "", "first"))
	if err := ReplaceConf(home, "web", "", "second"); !errors.Is(err, ErrConfChanged) {
		t.Errorf("got %v, want ErrConfChanged", err)
	}
	if text, err := ReadConf(home, "web"); text != "first" {
		t.Errorf("got %q, %v", text, err)
	}
}

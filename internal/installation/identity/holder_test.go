package identity

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/testkit/check"
)

func TestOpen_ADamagedFileSaysHowToFreeTheName(t *testing.T) {
	dir := t.TempDir()
	check.Must(t, os.Mkdir(filepath.Join(dir, "etc"), 0o750), os.WriteFile(filepath.Join(dir, Path), []byte("{"), 0o600))
	if _, err := Open(dir); err == nil || !strings.Contains(err.Error(), "testudo ctl forget") {
		t.Errorf("got %v", err)
	}
}

package openfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

func TestWithAdvice(t *testing.T) {
	denied := &fs.PathError{Op: "open", Path: "etc/a.pass", Err: syscall.EACCES}
	if err := WithAdvice(denied); !errors.Is(err, fs.ErrPermission) || !strings.Contains(err.Error(), "etc/a.pass: permission denied; give the file") {
		t.Error(err)
	}
	if err := WithAdvice(fs.ErrNotExist); err.Error() != fs.ErrNotExist.Error() {
		t.Error(err)
	}
}

func TestRegular(t *testing.T) {
	dir := t.TempDir()
	err := errors.Join(
		os.WriteFile(filepath.Join(dir, "file"), []byte("text"), 0o600),
		syscall.Mkfifo(filepath.Join(dir, "pipe"), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]error{"file": nil, "pipe": ErrNotRegular, ".": ErrNotRegular, "absent": fs.ErrNotExist} {
		file, info, err := Regular(os.OpenFile, filepath.Join(dir, name))
		if !errors.Is(err, want) || err == nil && info.Size() != 4 {
			t.Errorf("%s: got %v, want %v", name, err, want)
		}
		if err == nil {
			file.Close()
		}
	}
}

func TestHasName(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	file, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if !HasName(file, path) {
		t.Error("a new file doesn't have its name")
	}
	if err := errors.Join(os.Remove(path), os.WriteFile(path, nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	if HasName(file, path) {
		t.Error("a replaced file still has its name")
	}
}

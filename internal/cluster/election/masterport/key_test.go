package masterport

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

func TestCreateKey(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "masters.key")
	if _, err := ReadKey(path); !errors.Is(err, fs.ErrNotExist) || !strings.Contains(err.Error(), path) {
		t.Errorf("reading a missing key: %v", err)
	}
	key, err := CreateKey(path)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := CreateKey(path); !errors.Is(err, fs.ErrExist) {
		t.Errorf("creating it again: %v", err)
	}
	if got, err := ReadKey(path); err != nil || got != key {
		t.Errorf("ReadKey returns another key: %v", err)
	}
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o640 {
		t.Errorf("the file: %v, %v", info, err)
	}
	if files, _ := os.ReadDir(dir); len(files) != 1 {
		t.Errorf("the directory holds %v", files)
	}
	if got := fmt.Sprintf("%v %x %d", key, key, key); got != "(secret) (secret) (secret)" {
		t.Errorf("the key is printed as %s", got)
	}
}

func TestCreateKeyTakesTheGroupOfItsDirectory(t *testing.T) {
	const group = 4242
	dir := t.TempDir()
	need.Root.Require(t)
	check.Must(t, os.Chown(dir, -1, group))
	path := filepath.Join(dir, "masters.key")
	if _, err := CreateKey(path); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(path); err != nil || info.Sys().(*syscall.Stat_t).Gid != group {
		t.Errorf("the file: %+v, %v", info, err)
	}
}

func TestReadKey(t *testing.T) {
	digits := strings.Repeat("c0ffee42", 8)
	for name, c := range map[string]struct {
		text string
		ok   bool
	}{
		"no line end":     {digits, true},
		"Windows":         {strings.ToUpper(digits) + "\r\n", true},
		"empty":           {"", false},
		"cut off":         {digits[:62], false},
		"too long":        {digits + "00", false},
		"not hexadecimal": {digits[:63] + "x", false},
		"zeros":           {strings.Repeat("0", 64), false},
	} {
		path := filepath.Join(t.TempDir(), "masters.key")
		if err := os.WriteFile(path, []byte(c.text), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := ReadKey(path)
		if (err == nil) != c.ok || err != nil && strings.Contains(err.Error(), "c0ffee") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

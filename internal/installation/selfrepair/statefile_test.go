package selfrepair

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"testudo/internal/testkit/check"
)

func TestStateFile_StaysFresh(t *testing.T) {
	root, err := os.OpenRoot(t.TempDir())
	check.Must(t, err)
	defer root.Close()
	f := StateFile{Dir: root, Name: "a.state"}
	path, old := filepath.Join(root.Name(), f.Name), time.Unix(1, 0)
	write := func(text string) os.FileInfo {
		t.Helper()
		check.Must(t, f.Write([]byte(text)))
		info, err := os.Stat(path)
		check.Must(t, err)
		if info.Size() != int64(len(text)) || info.ModTime().Equal(old) {
			t.Errorf("after %q, the file has %d bytes and the time %v", text, info.Size(), info.ModTime())
		}
		check.Must(t, os.Chtimes(path, old, old))
		return info
	}
	if first, second := write("1"), write("1"); !os.SameFile(first, second) {
		t.Error("an unchanged file was replaced")
	}
	write("10")
	check.Must(t, os.Remove(path))
	write("10")
}

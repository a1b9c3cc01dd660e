package logging

import (
	"os"
	"path/filepath"
	"testing"
)

// When the disk is full, the line must go to standard error.
func TestLog_FullDisk(t *testing.T) {
	l, dir := open(t, func(o *Options) { o.Path, o.Archive = "/dev/full", "" })
	name := filepath.Join(dir, "stderr")
	file, err := os.Create(name)
	if err != nil {
		t.Fatal(err)
	}
	stderr := os.Stderr
	os.Stderr = file
	l.Logger().Error("no room")
	os.Stderr = stderr
	if err := file.Close(); err != nil {
		t.Fatal(err)
	}
	want(t, messages(read(t, name)), "no room")
}

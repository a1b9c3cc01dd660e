package keytable

import (
	"os"
	"testing"

	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
)

// An elected master resigns if it can't write a committed change. As a worker, it must then report
// the checksum of its file, or later edits would hit the wrong offsets.
func TestTable_ReleaseNoticesAnUnwrittenChange(t *testing.T) {
	const onDisk = "001 a any aa\n"
	root, err := os.OpenRoot(t.TempDir())
	check.Must(t, err, root.Mkdir("etc", 0o750), root.WriteFile(layout.Keys, []byte(onDisk), 0o640))
	defer root.Close()
	table := Open(File{Home: root})
	want := table.Checksum()
	state, file := table.Acquire(make(chan struct{}, 1))
	state.Text.Apply(Edit{Append: []byte("002 b any bb\n")})
	table.Publish(state.Text, file, nil)
	table.Release()
	if got := table.Checksum(); got != want {
		t.Errorf("checksum %x, but the file has %x", got, want)
	}
}

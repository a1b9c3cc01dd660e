package spool

import (
	"path"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
)

// LastOutputs returns the outputs of a stopped node's last commit, which its next start completes.
// Their paths are relative to the home.
func LastOutputs(home confine.Dir) []Output {
	var last commit
	for _, name := range commitFiles {
		data, _ := home.ReadFile(path.Join(layout.EventSpoolDir, name)) // Open reports an unreadable file
		if c, ok := parseCommit(data); ok && c.number > last.number {
			last = c
		}
	}
	return last.outputs
}

// Unwritten returns the end of o.Data that a file of this size lacks.
func (o Output) Unwritten(size int64) []byte {
	if o.Offset < 0 || size < o.Offset {
		return nil
	}
	return o.Data[min(size-o.Offset, int64(len(o.Data))):]
}

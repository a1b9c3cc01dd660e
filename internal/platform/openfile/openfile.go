// Package openfile detects that an open file was deleted or replaced. Writes to such a
// file succeed, but are lost.
package openfile

import "os"

// HasName reports whether path still refers to the open file.
func HasName(file *os.File, path string) bool {
	open, err := file.Stat()
	if err != nil {
		return false
	}
	named, err := os.Stat(path)
	return err == nil && os.SameFile(open, named)
}

// Package openfile finds out whether an open file still has its name. Writes to a deleted
// file succeed, and are lost.
package openfile

import "os"

// HasName returns whether path leads to the open file.
func HasName(file *os.File, path string) bool {
	open, err := file.Stat()
	if err != nil {
		return false
	}
	named, err := os.Stat(path)
	return err == nil && os.SameFile(open, named)
}

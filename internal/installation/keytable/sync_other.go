//go:build !linux

package keytable

import "os"

// dataSync flushes the data of f to disk.
func dataSync(f *os.File) error { return f.Sync() }

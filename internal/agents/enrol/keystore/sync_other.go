//go:build !linux

package keystore

import "os"

// dataSync flushes the data of f to disk.
func dataSync(f *os.File) error { return f.Sync() }

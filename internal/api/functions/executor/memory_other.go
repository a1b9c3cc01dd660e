//go:build !linux

package executor

// limitMemory does nothing, because only Linux can limit the memory of another process.
func limitMemory(int, int64) error { return nil }

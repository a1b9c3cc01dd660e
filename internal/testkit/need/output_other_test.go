//go:build !linux

package need

import "os"

// goOutput returns nil: only Linux lets a process open the descriptors of its parent.
func goOutput() *os.File { return nil }

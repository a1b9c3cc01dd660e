//go:build !linux

package indexertest

import "syscall"

// attributes gives OpenSearch its own process group.
func attributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }

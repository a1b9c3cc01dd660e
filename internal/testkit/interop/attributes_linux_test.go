//go:build interop

package interop

import "syscall"

// attributes returns process attributes that terminate the child if the test process
// dies.
func attributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGTERM}
}

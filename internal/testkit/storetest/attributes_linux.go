package storetest

import "syscall"

// attributes kills SeaweedFS if the test crashes.
func attributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} }

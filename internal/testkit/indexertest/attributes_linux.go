package indexertest

import "syscall"

// attributes gives OpenSearch its own process group, and kills it if the test crashes.
func attributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}

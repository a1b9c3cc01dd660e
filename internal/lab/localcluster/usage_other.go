//go:build !linux

package localcluster

import (
	"errors"
	"os"
	"syscall"
)

// attributes puts a node in its own process group, so that Ctrl-C reaches only this
// process and not the nodes.
func attributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }

func usageOf(int) (Usage, error) { return Usage{}, errors.ErrUnsupported }

func resetPeak(int) error { return errors.ErrUnsupported }

func usageAfter(state *os.ProcessState) Usage {
	return Usage{CPU: state.UserTime() + state.SystemTime()}
}

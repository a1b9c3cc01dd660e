package localcluster

import (
	"fmt"
	"time"
)

// Usage is the CPU time, memory and disk writes that a process has used so far.
type Usage struct {
	CPU     time.Duration // user plus system CPU time of all threads
	RSS     int64         // current resident memory in bytes; 0 once the process has exited
	PeakRSS int64         // highest resident memory in bytes since the start or since ResetPeak

	// Written is the number of bytes that a running process has sent to disks, or left for the
	// kernel to send. It is 0 if the kernel doesn't tell.
	Written int64
}

// Usage returns the resource usage of the node's current process, or of the last one if
// the node isn't running.
func (n *Node) Usage() (Usage, error) {
	p := n.current()
	if p == nil {
		return Usage{}, fmt.Errorf("%s %w", n.Name, ErrNotRunning)
	}
	if !p.hasExited() {
		u, err := usageOf(p.cmd.Process.Pid)
		switch {
		case err == nil && u.PeakRSS > 0:
			return u, nil
		case err == nil: // the process has just exited, and /proc shows no memory
			<-p.ended
		case !p.hasExited():
			return Usage{}, fmt.Errorf("measure %s: %w", n.Name, err)
		}
	}
	return usageAfter(p.cmd.ProcessState), nil
}

// ResetPeak resets Usage.PeakRSS to the current resident memory. The reset lasts only
// while the process runs: after it exits, Usage may report the peak of its whole
// lifetime.
func (n *Node) ResetPeak() error {
	p, err := n.running()
	if err != nil {
		return err
	}
	if err := resetPeak(p.cmd.Process.Pid); err != nil {
		return fmt.Errorf("reset the peak memory of %s: %w", n.Name, err)
	}
	return nil
}

// UsageOf returns the resource usage of any running process on this machine.
func UsageOf(pid int) (Usage, error) {
	u, err := usageOf(pid)
	if err != nil {
		return Usage{}, fmt.Errorf("measure process %d: %w", pid, err)
	}
	return u, nil
}

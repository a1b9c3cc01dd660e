package localcluster

import (
	"bufio"
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// attributes puts a node in its own process group, so that Ctrl-C reaches only this
// process and not the nodes. It also makes the kernel send the node SIGTERM if this
// process dies.
func attributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGTERM}
}

// usageOf returns the resource usage of a running process.
func usageOf(pid int) (Usage, error) {
	cpu, err := cpuOf(pid)
	if err != nil {
		return Usage{}, err
	}
	counters, _ := os.ReadFile(fmt.Sprintf("/proc/%d/io", pid)) // some kernels lack the file, and another user's is closed
	u := Usage{CPU: cpu, Written: writtenIn(string(counters))}
	file, err := os.Open(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return Usage{}, err
	}
	defer file.Close()
	lines := bufio.NewScanner(file)
	for lines.Scan() {
		name, value, _ := strings.Cut(lines.Text(), ":")
		switch name {
		case "VmHWM":
			u.PeakRSS = kilobytes(value)
		case "VmRSS":
			u.RSS = kilobytes(value)
		}
	}
	return u, lines.Err()
}

// cpuOf reads the CPU clock of another process. Unlike /proc/PID/stat, which counts
// hundredths of a second, this clock is exact. The clock id encodes the pid, as in
// clock_getcpuclockid(3).
func cpuOf(pid int) (time.Duration, error) {
	const scheduled = 2 // CPUCLOCK_SCHED: user and system time together
	var spent unix.Timespec
	if err := unix.ClockGettime(int32(^pid<<3|scheduled), &spent); err != nil {
		return 0, fmt.Errorf("CPU clock of process %d: %w", pid, err)
	}
	return time.Duration(spent.Nano()), nil
}

// writtenIn returns the written bytes in the text of /proc/PID/io, without those that the process
// has deleted before they reached the disk.
func writtenIn(counters string) (written int64) {
	for line := range strings.Lines(counters) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ": ")
		bytes, _ := strconv.ParseInt(value, 10, 64) // the kernel writes only numbers
		switch name {
		case "write_bytes":
			written += bytes
		case "cancelled_write_bytes":
			written -= bytes
		}
	}
	return written
}

// kilobytes converts a value such as " 1234 kB" to bytes.
func kilobytes(text string) int64 {
	number, _ := strings.CutSuffix(strings.TrimSpace(text), " kB")
	value, err := strconv.ParseInt(number, 10, 64)
	if err != nil {
		return 0
	}
	return value << 10
}

// resetPeak sets the process's peak resident memory (VmHWM) to its current value.
func resetPeak(pid int) error {
	return os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", pid), []byte("5"), 0)
}

func usageAfter(state *os.ProcessState) Usage {
	u := Usage{CPU: state.UserTime() + state.SystemTime()}
	if resources, ok := state.SysUsage().(*syscall.Rusage); ok {
		u.PeakRSS = resources.Maxrss << 10
	}
	return u
}

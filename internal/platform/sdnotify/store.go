package sdnotify

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// This file uses the service's file descriptor store, which systemd keeps during a restart.

const (
	firstPassed = 3        // the number of the first descriptor that systemd passes
	storedName  = "stored" // systemd's default, which its releases without names imply

	// askTime is generous, because a timeout costs all agents their connections.
	askTime = 10 * time.Second
)

// IsManaged reports whether a service manager waits for this process's notifications.
func IsManaged() bool { return os.Getenv("NOTIFY_SOCKET") != "" }

// Store asks systemd to pass a copy of file to the service's next process.
func Store(file *os.File) error {
	return send("FDSTORE=1\nFDNAME="+storedName, unix.UnixRights(int(file.Fd())))
}

// TakeStored returns the files that earlier processes have stored, and removes them from the store.
// Child processes don't inherit them.
func TakeStored() (files []*os.File) {
	if os.Getenv("LISTEN_PID") != strconv.Itoa(os.Getpid()) {
		return nil
	}
	count, _ := strconv.Atoi(os.Getenv("LISTEN_FDS"))
	for fd := firstPassed; fd < firstPassed+count; fd++ {
		unix.CloseOnExec(fd)
		files = append(files, os.NewFile(uintptr(fd), storedName))
	}

	for _, name := range []string{"LISTEN_PID", "LISTEN_PIDFDID", "LISTEN_FDS", "LISTEN_FDNAMES"} {
		_ = os.Unsetenv(name)
	}
	_ = send("FDSTOREREMOVE=1\nFDNAME="+storedName, nil) // otherwise the next process removes them
	return files
}

// WillPassOn reports whether systemd is restarting this process's service, and has room to store a
// file. The signal alone doesn't tell a restart from a stop.
func WillPassOn(ctx context.Context) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	jobs, err := systemctl(ctx, "list-jobs", "--no-legend", "--full")
	if err != nil {
		return false, err
	}
	for line := range strings.Lines(jobs) {
		job := strings.Fields(line) // id, unit, type and state
		if len(job) < 3 || job[2] != "restart" {
			continue
		}
		shown, err := systemctl(ctx, "show", "--property=MainPID,FileDescriptorStoreMax,NFileDescriptorStore", "--", job[1])
		if err != nil {
			return false, err
		}
		if property(shown, "MainPID") == os.Getpid() {
			return property(shown, "NFileDescriptorStore") < property(shown, "FileDescriptorStoreMax"), nil
		}
	}
	return false, nil
}

// property returns a number from the output of "systemctl show", or 0.
func property(shown, name string) (number int) {
	for line := range strings.FieldsSeq(shown) {
		if value, ok := strings.CutPrefix(line, name+"="); ok {
			number, _ = strconv.Atoi(value)
		}
	}
	return number
}

func systemctl(ctx context.Context, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, "systemctl", args...) //nolint:gosec // the unit's name is from systemd
	// systemctl would send its own exit status as a notification.
	cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "NOTIFY_SOCKET=") })
	output, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("systemctl %s: %w", args[0], err)
	}
	return string(output), nil
}

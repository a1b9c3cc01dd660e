package outage

import (
	"os"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// reading is one look at the clocks.
type reading struct {
	wall    time.Time     // in UTC, without a monotonic reading
	elapsed time.Duration // since any fixed moment; nobody can set it, and it goes on during a suspend
}

// systemClock returns a function that reads the machine's clocks.
func systemClock() func() reading {
	origin := time.Now()
	return func() reading {
		now := time.Now()
		return reading{wall: now.UTC(), elapsed: now.Sub(origin) + timeSuspended()}
	}
}

// timeSuspended returns how long the machine has been suspended since its boot. Go's monotonic clock
// leaves that time out.
func timeSuspended() time.Duration {
	var awake, total unix.Timespec
	if unix.ClockGettime(unix.CLOCK_MONOTONIC, &awake) != nil || unix.ClockGettime(unix.CLOCK_BOOTTIME, &total) != nil {
		return 0
	}
	return time.Duration(total.Nano() - awake.Nano()).Round(time.Second) // time passes between the two calls
}

// bootID returns a text that changes with each boot of the machine, or "".
func bootID() string {
	id, _ := os.ReadFile("/proc/sys/kernel/random/boot_id") // without it, no start counts as a boot
	return strings.TrimSpace(string(id))
}

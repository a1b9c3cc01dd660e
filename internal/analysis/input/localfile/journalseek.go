package localfile

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"testudo/internal/platform/cjson"
)

// journalctl seeks by the wall clock, unless a file of the journal has the cursor's boot or sequence.
// That skips or repeats entries after the clock was set back. So the reader selects the latest boot by
// its id, and gives it only cursors of that boot. Some releases also seek by the wall clock in a file
// whose entries all precede the cursor, so the reader skips entries with an earlier uptime.

const bootMatch = "_BOOT_ID="

// runningBoot returns the id of this machine's boot as the journal writes it, or "".
func runningBoot() string {
	id, _ := os.ReadFile("/proc/sys/kernel/random/boot_id") // without it, the journal's last entry names the boot
	return strings.ReplaceAll(strings.TrimSpace(string(id)), "-", "")
}

// cursorField returns a field of one of journalctl's cursors, or "". The field must follow a semicolon.
func cursorField(cursor, name string) string {
	_, rest, _ := strings.Cut(cursor, ";"+name+"=")
	value, _, _ := strings.Cut(rest, ";")
	return value
}

// bootOf returns the id of a cursor's boot, or "".
func bootOf(cursor string) string { return cursorField(cursor, "b") }

// uptimeOf returns a cursor's time in microseconds of its boot, or 0.
func uptimeOf(cursor string) int64 {
	micros, _ := strconv.ParseInt(cursorField(cursor, "m"), 16, 64)
	return micros
}

// latestBoot returns the running boot if the journal has it, and else the boot of its last entry. It
// returns "" for an empty journal.
func latestBoot(ctx context.Context, s *sender) (boot string, err error) {
	take := func(line string) {
		entry, _ := new(cjson.Document).Parse(line)
		boot = strings.Clone(bootOf(entry.Get("__CURSOR").Text()))
	}
	err = runJournalctl(ctx, s, []string{"--lines=1", bootMatch + runningBoot()}, take)
	if err == nil && boot == "" {
		err = runJournalctl(ctx, s, []string{"--lines=1"}, take)
	}
	return boot, err
}

// cursorAt returns the position at a moment of this process.
func cursorAt(moment time.Time) *cursor {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &now) // this clock always exists
	uptime := time.Duration(now.Nano()) - time.Since(moment)
	return &cursor{Version: formatVersion, Since: moment.UnixMicro(), Boot: runningBoot(), Uptime: uptime.Microseconds()}
}

// boot returns the boot that the position is in, or "" if that isn't known.
func (c *cursor) boot() string {
	if c.Cursor != "" {
		return bootOf(c.Cursor)
	}
	return c.Boot
}

// selection says which entries one run of journalctl delivers. The zero value selects all.
type selection struct {
	after       string // the cursor of the entry after which they begin
	since       int64  // without after: their earliest time, in Unix microseconds
	uptime      int64  // instead of since: their earliest time, in microseconds of boot
	boot        string // select only this boot
	skippedBoot string // leave this boot out
}

// before selects the unread entries of all boots but the latest.
func (c *cursor) before(latest string) selection {
	return selection{after: c.Cursor, since: c.Since, skippedBoot: latest}
}

// within selects the unread entries of the latest boot.
func (c *cursor) within(latest string) selection {
	switch {
	case c.boot() == latest:
		return selection{boot: latest, after: c.Cursor, since: c.Since, uptime: c.Uptime}
	case c.Boot == "" || c.Boot == runningBoot(): // nothing says that the machine has booted since
		return selection{boot: latest, since: c.Since}
	}
	return selection{boot: latest}
}

// excludes reports whether the entry at a cursor isn't selected, although journalctl has printed it.
func (s selection) excludes(at string) bool {
	switch bootOf(at) {
	case "":
		return false
	case s.skippedBoot:
		return true
	case bootOf(s.after):
		return uptimeOf(at) < uptimeOf(s.after)
	case s.boot:
		return uptimeOf(at) < s.uptime
	}
	return false
}

func (s selection) args() (args []string) {
	switch {
	case s.after != "":
		// The caller skips the cursor's own entry. --after-cursor would skip an unread entry if the
		// cursor's entry has been deleted.
		args = append(args, "--cursor="+s.after)
	case s.uptime > 0 && s.boot != "":
		// Without t=, the wall clock's time, journalctl prints all entries of a file that has none after m=.
		args = append(args, fmt.Sprintf("--cursor=b=%s;m=%x;t=%x", s.boot, s.uptime, s.since))
	case s.since > 0:
		args = append(args, fmt.Sprintf("--since=@%d.%06d", s.since/1e6, s.since%1e6))
	}
	if s.boot != "" {
		args = append(args, bootMatch+s.boot)
	}
	return args
}

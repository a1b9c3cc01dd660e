package localfile

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

// useJournal makes the real journalctl read a journal in the rig's home, and returns a
// function that adds entries to it. Without --merge, --follow would show only the boot that is last
// by the wall clock in that directory, where a machine's own journal shows the running one.
func useJournal(t *testing.T, r *rig) (add func(entries ...string)) {
	program := need.Journal.Require(t)
	r.write("journal/x", "")
	r.write("bin/journalctl", fmt.Sprintf("#!/bin/sh\nexec %s --merge --directory='%s' \"$@\"\n", program, r.path("journal")))
	check.Must(r, os.Chmod(r.path("bin/journalctl"), 0o700))
	t.Setenv("PATH", r.path("bin")+":"+os.Getenv("PATH"))
	dirs := journalDirs
	journalDirs = nil
	t.Cleanup(func() { journalDirs = dirs })
	n := int64(0)
	return func(entries ...string) {
		for _, fields := range entries {
			n++
			addEntry(r, "a", fmt.Sprintf("%032x", 1), n, n, fields)
		}
	}
}

// addEntry appends an entry to a file of the journal. Its times are in microseconds: by the wall clock
// within the second of entryHeader, and since its boot.
func addEntry(r *rig, file, boot string, wall, uptime int64, fields string) {
	const format = "__REALTIME_TIMESTAMP=%d\n__MONOTONIC_TIMESTAMP=%d\n_BOOT_ID=%s\n_HOSTNAME=web1\n%s\n\n"
	cmd := exec.CommandContext(r.Context(), need.JournalWriter, "--output="+r.path("journal/"+file+".journal"), "-")
	cmd.Stdin = strings.NewReader(fmt.Sprintf(format, 1709296774e6+wall, uptime, boot, fields))
	if output, err := cmd.CombinedOutput(); err != nil {
		r.Fatalf("%v: %s", err, output)
	}
}

const (
	journalSection = "<log_format>journald</log_format><location>journald</location>"
	entryHeader    = "1:journald:Mar 01 12:39:34 web1 "
)

func TestJournal_FollowsAndResumes(t *testing.T) {
	r := newRig(t, journalSection+`<only-future-events>no</only-future-events><filter field="UNIT" ignore_if_missing="yes">^ssh</filter><filter field="MESSAGE">.</filter>`,
		journalSection+`<filter field="PRIORITY">^[0-3]$</filter>`)
	add := useJournal(t, r)
	add("SYSLOG_IDENTIFIER=sshd\n_PID=7\nSYSLOG_PID=8\nUNIT=ssh.service\nMESSAGE=one", "UNIT=cron\nMESSAGE=filtered", "UNIT=cron\nPRIORITY=2\nMESSAGE=two\x1b\xff")
	stop := r.run()
	r.await(entryHeader+"sshd[8]: one", entryHeader+"unknown: two\x1b\xff")
	long := strings.Repeat("x", 9000)
	add("_PID=9\nMESSAGE=" + long)
	r.await(entryHeader + "unknown[9]: " + long)
	stop()
	add("MESSAGE=while down")
	stop = r.run()
	r.await(entryHeader + "unknown: while down")
	stop()
	r.expectFlaw(notFound, false)

	check.Must(r, os.Remove(r.path("journal/a.journal")))
	add("MESSAGE=in a new journal")
	stop = r.run()
	r.await(entryHeader + "unknown: in a new journal")
	stop()
	r.expectFlaw(notFound, true)
}

func TestJournal_StartsAtItsEnd(t *testing.T) {
	r := newRig(t, journalSection)
	useJournal(t, r)("MESSAGE=old", "MESSAGE=new")
	r.start()
	var saved cursor
	if !load(r.c, cursorFile, &saved) || saved.Since != r.c.started.UnixMicro() {
		t.Fatalf("saved %v", saved)
	}
	save(r.c, cursorFile, cursor{Version: formatVersion, Since: time.Unix(1709296774, 2000).UnixMicro()})
	r.run()
	r.await(entryHeader + "unknown: new")
}

func TestJournal_WithoutProgram(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	r := newRig(t, journalSection)
	if got := Check(&r.options.Files.List[0], r.dir); len(got) != 1 || !strings.Contains(got[0], "journalctl isn't installed") {
		t.Errorf("got %q", got)
	}
}

func TestJournal_BootsWithAnEarlierClock(t *testing.T) {
	for _, isVolatile := range []bool{true, false} {
		t.Run(fmt.Sprint("volatile=", isVolatile), func(t *testing.T) {
			r := newRig(t, journalSection+"<only-future-events>no</only-future-events>")
			useJournal(t, r)
			addEntry(r, "old", strings.Repeat("1", 32), 500, 1, "MESSAGE=before the reboot")
			stop := r.run()
			r.await(entryHeader + "unknown: before the reboot")
			stop()
			if isVolatile {
				check.Must(r, os.Remove(r.path("journal/old.journal")))
			}
			for n := int64(1); n < 5; n += 2 { // the second start must repeat nothing
				addEntry(r, "new", runningBoot(), n, n, fmt.Sprint("MESSAGE=", n))
				stop = r.run()
				r.await(fmt.Sprint(entryHeader, "unknown: ", n))
				addEntry(r, "new", runningBoot(), n+1, n+1, fmt.Sprint("MESSAGE=", n+1))
				r.await(fmt.Sprint(entryHeader, "unknown: ", n+1))
				stop()
			}
		})
	}
}

func TestJournal_ClockSetBackBeforeTheFirstEntry(t *testing.T) {
	r := newRig(t, journalSection)
	useJournal(t, r)
	addEntry(r, "a", runningBoot(), 1, 1, "MESSAGE=before the start")
	r.start()
	save(r.c, cursorFile, cursor{Version: formatVersion, Since: time.Now().Add(time.Hour).UnixMicro()})
	r.run()
	addEntry(r, "a", runningBoot(), 2, cursorAt(time.Now()).Uptime, "MESSAGE=new")
	r.await(entryHeader + "unknown: new")
}

func TestJournal_RepeatsNothingOfAnArchivedFile(t *testing.T) {
	r := newRig(t, journalSection)
	useJournal(t, r)
	addEntry(r, "archived", runningBoot(), 500, 1, "MESSAGE=before the start, and before the clock was set back")
	later := cursorAt(time.Now().Add(time.Hour)).Uptime
	for n := range int64(2) { // the first start has no cursor
		addEntry(r, "current", runningBoot(), n+1, later+n, fmt.Sprint("MESSAGE=", n))
		stop := r.run()
		r.await(fmt.Sprint(entryHeader, "unknown: ", n))
		stop()
	}
}

func TestJournal_RepeatsNothingOfAnEarlierBoot(t *testing.T) {
	r := newRig(t, journalSection+"<only-future-events>no</only-future-events>")
	useJournal(t, r)
	earlierBoot := strings.Repeat("1", 32)
	addEntry(r, "archived", earlierBoot, 500, 1, "MESSAGE=first")
	addEntry(r, "old", earlierBoot, 1, 2, "MESSAGE=after the clock was set back")
	stop := r.run()
	r.await(entryHeader+"unknown: first", entryHeader+"unknown: after the clock was set back")
	stop()

	addEntry(r, "new", runningBoot(), 600, 1, "MESSAGE=after the reboot")
	r.run()
	r.await(entryHeader + "unknown: after the reboot")
}

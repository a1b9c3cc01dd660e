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
// function that adds entries to it.
func useJournal(t *testing.T, r *rig) (add func(entries ...string)) {
	program := need.Journal.Require(t)
	r.write("journal/x", "")
	r.write("bin/journalctl", fmt.Sprintf("#!/bin/sh\nexec %s --directory='%s' \"$@\"\n", program, r.path("journal")))
	check.Must(r, os.Chmod(r.path("bin/journalctl"), 0o700))
	t.Setenv("PATH", r.path("bin")+":"+os.Getenv("PATH"))
	dirs := journalDirs
	journalDirs = nil
	t.Cleanup(func() { journalDirs = dirs })
	n := int64(0)
	return func(entries ...string) {
		var export strings.Builder
		for _, fields := range entries {
			n++
			fmt.Fprintf(&export, "__REALTIME_TIMESTAMP=%d\n__MONOTONIC_TIMESTAMP=%d\n_BOOT_ID=%032x\n_HOSTNAME=web1\n%s\n\n", 1709296774e6+n, n, 1, fields)
		}
		cmd := exec.CommandContext(t.Context(), need.JournalWriter, "--output="+r.path("journal/a.journal"), "-")
		cmd.Stdin = strings.NewReader(export.String())
		if output, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, output)
		}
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

package sigma_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
)

const markRule = "{title: mark, name: mark, logsource: {" + process + "}, detection: {s: {CommandLine|contains: mark}, condition: s}}\n"

func TestSilenceCoversImpliedProcesses(t *testing.T) {
	long.SkipUnderRace(t)
	w := workerWith(t, markRule+"---\n{title: f, filter: {rules: [mark], s: {Image: [/usr/bin/dash, /known]}, condition: s}}\n")
	for message, want := range map[string][]string{
		execve("yes", "/usr/bin/dash", "sh", "-c", "a mark"):                 nil,
		execve("yes", "/usr/bin/bash", "sh", "-c", "a mark"):                 {"mark"},
		execve("yes", "/usr/bin/bash", "sh", "-c", "known m''ark"):           nil,
		execve("yes", "/usr/bin/bash", "sh", "-c", "known m''ark; b m''ark"): {"mark"},
	} {
		if got := matching(t, w, message); !slices.Equal(got, want) {
			t.Errorf("%s matches %q, want %q", message, got, want)
		}
	}
}

func TestImpliedProcessesAreBounded(t *testing.T) {
	long.SkipUnderRace(t)
	w := workerWith(t, markRule)
	for command, givesUp := range map[string]bool{
		strings.Repeat("a;", 900):                                                false,
		strings.Repeat("a;", 1100):                                               true,
		strings.Repeat("a;", 500) + strings.Repeat("b", 9000):                    true,
		strings.Repeat("nice ", 10):                                              false,
		strings.Repeat("nice ", 20):                                              true,
		"cd /" + strings.Repeat("a", 9000) + "; : " + strings.Repeat(">a", 9000): true,
		strings.Repeat("$(", 5000):                                               true,
		"tee " + strings.Repeat("a ", 5000):                                      false, // no rule asks for written files
	} {
		e := new(event.Event)
		check.Must(t, e.Parse(cron+command+")", time.Now(), "manager"))
		w.Process(e)
		w.Sigma(e)
		if (e.GaveUp != nil) != givesUp {
			t.Errorf("%.20s of %d bytes: gave up on %q", command, len(command), e.GaveUp)
		}
	}
}

// FuzzCommands checks that no command makes the readers of sudo's and the shell's syntax panic or hang.
func FuzzCommands(f *testing.F) {
	f.Add("cd /tmp && (A=1 nice -n 5 ./a \"b $(c `d`)\" 2>&1 <<E) | sudo -u ann tee x #040 \\'")
	f.Add("'' >; sh -c; sh -o; cp a ''; curl -o; su -c ''; flock a -c b; <(")
	w := sourceWorker(f)
	f.Fuzz(func(t *testing.T, command string) {
		matching(t, w, cron+command+")")
		matching(t, w, sudo+"PWD=/ ; USER=root ; COMMAND="+command)
		matching(t, w, execve("yes", "/bin/sh", "sh", "-c", command))
	})
}

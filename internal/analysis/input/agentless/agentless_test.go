package agentless

import (
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/droppedinput"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
)

// device is a test fixture: a job whose script contacts no real host, with the events and
// log output that it has produced.
type device struct {
	*job
	events []string
	log    bytes.Buffer
}

func newDevice(t *testing.T, script string) *device {
	t.Helper()
	home, err := confine.Open(t.TempDir())
	check.Must(t, err)
	t.Cleanup(func() { _ = home.Close() })
	for _, dir := range []string{scriptDir, "queue/diff", "queue/agentless"} {
		check.Must(t, home.MkdirAll(dir, 0o750))
	}
	check.Must(t, home.WriteFile(scriptDir+"/probe", []byte("#!/bin/sh\n[ \"$*\" = 'test test' ] && exec test ! -e broken\n"+script+"\n"), 0o500))
	check.Must(t, home.WriteFile(passwordFile, []byte(base64.StdEncoding.EncodeToString([]byte("me@box|s3|cret|s3|\nyou@box|hunter2|\n"))+"\n"), 0o600))
	d := new(device)
	host := config.AgentlessHost{Name: "me@box"}
	probe := config.AgentlessCheck{Script: "probe", Hosts: []config.AgentlessHost{host}, Frequency: time.Hour, Diff: true}
	d.job = &job{check: probe, host: host, Options: &Options{
		Home: home, Checks: []config.AgentlessCheck{probe}, TimeLimit: time.Minute,
		Log: slog.New(slog.NewTextHandler(&d.log, nil)), Health: status.NewBoard(),
		Submit: func(_ context.Context, event []byte) error {
			d.events = append(d.events, string(event))
			return nil
		},
	}}
	d.dropped = droppedinput.New(d.Log, nil)
	return d
}

func TestCheck_Output(t *testing.T) {
	const from = ":(probe) me@box->syscheck:"
	for name, test := range map[string]struct {
		script, err, logged string
		events              []string
	}{
		"events": {
			script: `printf 'noise\nFWD: 1:644:0:0:m:s /a b\r\n'; echo 'LOG: a: b' >&2; printf 'INFO: Finished.'`,
			events: []string{"8" + from + "1:644:0:0:m:s /a b", "1" + from + "a: b"}, logged: "probe: me@box: Finished.",
		},
		"ERROR ends the output": {script: `printf 'LOG: a\nERROR: No route.\nLOG: b\n'`, events: []string{"1" + from + "a"}, err: "No route."},
		"passwords": {
			script: `printf 'hunter2\nINFO: sent hunter2\nERROR: s3|cret|s3 is wrong\n'`, logged: "sent ***", err: "*** is wrong",
		},
		"long line":                {script: `printf 'LOG: %03000d\n' 0`, events: []string{"1" + from + strings.Repeat("0", 3000)}},
		"cut line":                 {script: `printf 'LOG: a\rb\n'`, events: []string{"1" + from + "a"}, logged: `sender=me@box reason="agentless line cut"`},
		"exit status alone":        {script: "exit 3", err: "exit status 3"},
		"exit status after events": {script: "echo 'LOG: a'; exit 3", events: []string{"1" + from + "a"}},
		"killed within a line":     {script: `printf 'LOG: a\nLOG: b'; kill -9 $$`, events: []string{"1" + from + "a"}, err: "signal: killed"},
		"endless output":           {script: "exec cat /dev/zero", err: "killed after 32 MiB of output"},
	} {
		t.Run(name, func(t *testing.T) {
			d, got := newDevice(t, test.script), ""
			if err := d.run(t.Context()); err != nil {
				got = err.Error()
			}
			if got != test.err || !slices.Equal(d.events, test.events) {
				t.Errorf("got error %q and events %q", got, d.events)
			}
			if log := d.log.String(); !strings.Contains(log, test.logged) || strings.Contains(log, "hunter2") {
				t.Errorf("log:\n%s", log)
			}
		})
	}
}

func TestCheck_Arguments(t *testing.T) {
	t.Setenv("SECRET", "x")
	d := newDevice(t, `printf 'LOG: '; printf '[%s]' "$@" "$SECRET"; echo`)
	d.host, d.check.Arguments = config.AgentlessHost{Name: "me@2001:db8::1", Become: "use_sudo"}, "/etc  $(id); *"
	check.Must(t, d.run(t.Context()))
	if want := "1:(probe) me@2001|:db8|:|:1->syscheck:[use_sudo][me@2001:db8::1][/etc][$(id);][*][]"; !slices.Equal(d.events, []string{want}) {
		t.Errorf("got %q, want %q", d.events, want)
	}
	if text, _ := d.Home.ReadFile("queue/agentless/(probe) me@2001:db8::1"); string(text) != "type: syscheck\n" {
		t.Errorf("queue/agentless has %q", text)
	}
}

func TestCheck_TimeLimit(t *testing.T) {
	d := newDevice(t, "sleep 600 & wait")
	d.isTested, d.TimeLimit = true, 50*time.Millisecond
	if err := d.run(t.Context()); err == nil || !strings.Contains(err.Error(), "agentless.time_limit") {
		t.Errorf("got %v", err)
	}
}

func TestCheck_RefusesWritableScript(t *testing.T) {
	d := newDevice(t, "echo 'LOG: a'")
	check.Must(t, d.Home.Chmod(scriptDir+"/probe", 0o777))
	if err := d.run(t.Context()); err == nil || !strings.Contains(err.Error(), "writable") || d.events != nil {
		t.Errorf("got %v and %q", err, d.events)
	}
}

func TestCheck_Diff(t *testing.T) {
	const changed = "1:(probe) me@box->wazuh-agentlessd:ossec: agentless: Change detected:\n"
	d := newDevice(t, "date; echo 'STORE: now'; cat answer")
	for _, step := range []struct{ answer, event string }{
		{"a\r\nINFO: x\nb\n", ""},
		{"a\nb\n", ""},
		{"a\nERROR: Timeout.\n", ""},
		{"a\nc\n", changed + "2c2\n< b\n---\n> c\n"},
		{"a\nc\n", ""},
		{"a\nc\n" + strings.Repeat("1234567\n", 10000), changed + "2a3,10002\n" + strings.Repeat("> 1234567\n", 6499) + moreChanges},
	} {
		d.events = nil
		check.Must(t, d.Home.WriteFile("answer", []byte(step.answer), 0o600))
		err := d.run(t.Context())
		if got := strings.Join(d.events, ""); got != step.event || (err != nil) != strings.Contains(step.answer, "ERROR") {
			t.Errorf("after %.40q: got %.200q and %v, want %.200q", step.answer, got, err, step.event)
		}
	}
	for _, pattern := range []string{"last-entry", "state.*", "diff.*"} {
		if names, _ := filepath.Glob(filepath.Join(d.Home.Name(), "queue/diff/me@box->probe", pattern)); names == nil {
			t.Errorf("there is no %s", pattern)
		}
	}
}

func TestCheck_ChangeIsRepeatedUntilSubmitted(t *testing.T) {
	d := newDevice(t, "echo 'STORE: now'; cat answer")
	check.Must(t, d.Home.WriteFile("answer", []byte("a\n"), 0o600))
	check.Must(t, d.run(t.Context()))
	check.Must(t, d.Home.WriteFile("answer", []byte("b\n"), 0o600))
	submit := d.Submit
	d.Submit = func(context.Context, []byte) error { return os.ErrClosed }
	if err := d.run(t.Context()); err == nil {
		t.Error("no error")
	}
	d.Submit = submit
	check.Must(t, d.run(t.Context()))
	if len(d.events) != 1 {
		t.Errorf("got %q", d.events)
	}
}

func TestKeep_DeletesTheOldest(t *testing.T) {
	d := newDevice(t, "")
	for i := range keptChanges {
		check.Must(t, d.Home.WriteFile("queue/diff/state."+fmt.Sprintf("%010d", i), nil, 0o600))
	}
	check.Must(t, d.keep("queue/diff/state.", passwordFile, nil))
	if names, _ := os.ReadDir(filepath.Join(d.Home.Name(), "queue/diff")); len(names) != keptChanges || names[0].Name() != "state.0000000001" {
		t.Errorf("%d files, from %s", len(names), names[0].Name())
	}
}

func TestRun_RepeatsAndRecovers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newDevice(t, "echo 'LOG: a'")
		check.Must(t, d.Home.WriteFile("broken", nil, 0o600))
		submitted := make(chan struct{}, 8)
		d.Submit = func(context.Context, []byte) error {
			submitted <- struct{}{}
			return nil
		}
		go func() { _ = Run(t.Context(), *d.Options) }()
		after := func(wait time.Duration, events, conditions int) {
			t.Helper()
			<-time.After(wait)
			synctest.Wait()
			if len(submitted) != events || len(d.Health.All()) != conditions {
				t.Errorf("after %v: %d events, conditions %v", wait, len(submitted), d.Health.All())
			}
		}
		after(time.Minute, 0, 1)
		check.Must(t, d.Home.Remove("broken"))
		after(retestDelay, 1, 0)
		after(2*time.Hour, 3, 0)
	})
}

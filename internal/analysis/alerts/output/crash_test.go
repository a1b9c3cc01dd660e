package output

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"testudo/internal/analysis/alerts/alertwriter"
	"testudo/internal/analysis/event"
	"testudo/internal/testkit/long"
)

// crashHome is the environment variable that tells TestCrash's child process which
// directory to write to.
const crashHome = "TESTUDO_TEST_CRASH_HOME"

func TestMain(m *testing.M) {
	long.AvoidMidnight()
	if home := os.Getenv(crashHome); home != "" {
		writeUntilKilled(home)
	}
	os.Exit(m.Run())
}

func writeUntilKilled(home string) {
	out, err := Open(options(home), hits{})
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	for i := range 4 {
		go func() {
			w := out.Worker()
			for n := 0; ; n++ {
				writeSome(w, i, n)
			}
		}()
	}
	select {}
}

var loginRule = &event.Rule{ID: 5760, Level: 5, Description: "sshd: authentication failed.", Groups: "syslog,sshd,pci_dss_10.2.4,"}

// writeSome writes one event. Two out of three values of n raise an alert.
func writeSome(w *Worker, worker, n int) {
	e := &event.Event{
		AgentID: "001", Location: "(web-01) 10.0.0.5->/var/log/auth.log", Hostname: "web-01", Received: time.Now(),
		Full: fmt.Sprintf("worker %d event %d %s\n\n\"quoted\"", worker, n, strings.Repeat("x", n%500)),
	}
	v := &event.Verdict{}
	if n%3 != 0 {
		v = &event.Verdict{Rule: loginRule, Description: loginRule.Description, Fired: n}
	}
	w.Write(e, v)
}

// checkWhole checks that every line of a file is a complete JSON object and returns
// their ids. If unique is set, the ids must be distinct.
func checkWhole(t *testing.T, path string, unique bool) (ids []string) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	known := map[string]bool{}
	for line := range bytes.Lines(text) {
		var o struct{ ID string }
		if err := json.Unmarshal(line, &o); err != nil || line[len(line)-1] != '\n' {
			t.Fatalf("%s, line %d: %v: %.200q", filepath.Base(path), len(ids)+1, err, line)
		}
		if unique && known[o.ID] {
			t.Errorf("%s: id %s twice", filepath.Base(path), o.ID)
		}
		known[o.ID] = true
		ids = append(ids, o.ID)
	}
	return ids
}

// TestCrash twice kills a process that is writing at full speed, then appends to its
// files and checks that they are consistent.
func TestCrash(t *testing.T) {
	home := t.TempDir()
	alerts := filepath.Join(home, "logs/alerts/alerts.json")
	size := int64(0)
	for range 2 {
		c := exec.CommandContext(t.Context(), os.Args[0])
		c.Env = append(os.Environ(), crashHome+"="+home)
		c.Stderr = os.Stderr
		if err := c.Start(); err != nil {
			t.Fatal(err)
		}
		for grown := false; !grown; {
			info, err := os.Stat(alerts)
			if grown = err == nil && info.Size() > size+1<<20; !grown {
				time.Sleep(time.Millisecond) // wait for the child process to write
			} else {
				size = info.Size()
			}
		}
		if err := c.Process.Kill(); err != nil {
			t.Fatal(err)
		}
		_ = c.Wait()
	}
	out, err := Open(options(home), hits{})
	if err != nil {
		t.Fatal(err)
	}
	w := out.Worker()
	writeSome(w, 9, 1)
	w.Flush()
	if err := out.Close(); err != nil {
		t.Error(err)
	}
	ids := checkWhole(t, alerts, true)
	checkWhole(t, filepath.Join(home, "logs/archives/archives.json"), false)
	text, err := os.ReadFile(filepath.Join(home, "logs/alerts/alerts.log"))
	if err != nil {
		t.Fatal(err)
	}
	for _, id := range ids {
		if !bytes.Contains(text, []byte("** Alert "+id+": - ")) {
			t.Errorf("alerts.log lacks alert %s", id)
			break
		}
	}
	if !bytes.HasSuffix(text, []byte("\n\n")) {
		t.Error("alerts.log ends within a record")
	}
}

// TestWorkers_Concurrent writes from many workers while the files rotate. Each event
// must be written once, and each alert must have a unique id.
func TestWorkers_Concurrent(t *testing.T) {
	const workers, events = 8, 600
	home := t.TempDir()
	out, err := Open(options(home), hits{})
	if err != nil {
		t.Fatal(err)
	}
	var done sync.WaitGroup
	for i := range workers {
		done.Go(func() {
			w := out.Worker()
			for n := range events {
				writeSome(w, i, n)
			}
			w.Flush()
		})
	}
	tomorrow := time.Now().AddDate(0, 0, 1)
	out.Writer().Rotate(tomorrow)
	done.Wait()
	if err := out.Close(); err != nil {
		t.Error(err)
	}
	files, err := filepath.Glob(filepath.Join(home, "logs/*/*/*/*.json"))
	if err != nil {
		t.Fatal(err)
	}
	found := map[string]int{}
	for _, path := range files {
		isAlerts := strings.Contains(path, "ossec-alerts")
		found[fmt.Sprint(isAlerts)] += len(checkWhole(t, path, isAlerts))
	}
	if alerts, all := workers*events*2/3, workers*events; found["true"] != alerts || found["false"] != all {
		t.Errorf("%d alerts and %d archived events, want %d and %d", found["true"], found["false"], alerts, all)
	}
	if got, want := out.Writer().Stats(), (alertwriter.Stats{Alerts: workers * events * 2 / 3, Archives: workers * events}); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
}

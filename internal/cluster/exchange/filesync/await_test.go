package filesync_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"testudo/internal/testkit/clustertest"
)

// await returns the result of Master.Await as text.
func await(t *testing.T, master *clustertest.Node, limit time.Duration, paths ...string) string {
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	return fmt.Sprint(master.Master.Await(ctx, paths))
}

func TestAwait_ReturnsWhenWorkersHaveTheChange(t *testing.T) {
	run(t, func(t *testing.T, c *clustertest.Cluster) {
		master := c.StartMaster()
		master.Write(ruleB, "stays")
		workers := []*clustertest.Node{c.StartWorker("1"), c.StartWorker("2")}
		c.WaitEqual(inStep)
		for _, content := range []string{"one", "two", "two", ""} {
			if content == "" {
				master.Remove(ruleA)
			} else {
				master.Write(ruleA, content)
			}
			if got := await(t, master, inStep, "etc/rules"); got != "[{1 } {2 }]" {
				t.Fatalf("%q: %s", content, got)
			}
			for _, w := range workers {
				if got := w.Read(ruleA); got != content && (content != "" || !strings.Contains(got, "no such file")) {
					t.Errorf("worker %s has %q, want %q", w.Name, got, content)
				}
			}
		}
		c.Verify()
	})
}

func TestAwait_SaysWhyAChangeIsPending(t *testing.T) {
	run(t, func(t *testing.T, c *clustertest.Cluster) {
		c.Checker = wordChecker{}
		master := c.StartMaster()
		master.Write(ruleB, "old") // so that WaitEqual waits for the worker to connect
		c.StartWorker("1")
		c.WaitEqual(inStep)

		master.Write(ruleA, "broken")
		master.Write(ruleB, "good")
		if got, want := await(t, master, inStep, ruleA), "[{1 etc/rules/a.xml on the master: held back: line 1: the word}]"; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
		if got := await(t, master, inStep, ruleB); got != "[{1 }]" {
			t.Errorf("beside a held file: %s", got)
		}
		const excluded = "etc/lists/hosts.tmp"
		master.Write(excluded, "a:b")
		if got := await(t, master, inStep, excluded); !strings.Contains(got, "excluded") {
			t.Errorf("a file that no worker ever gets: %s", got)
		}
		master.Remove(excluded)
		if c.Plain { // a plain worker checks only every few seconds, so Await times out
			master.Write(ruleB, "newer")
			if got := await(t, master, time.Millisecond, ruleB); !strings.Contains(got, "hasn't confirmed") {
				t.Errorf("out of time: %s", got)
			}
		}
		master.Write(ruleA, "repaired")
		c.WaitEqual(inStep)
		c.Verify(`held back`, `broken file`)
	})
}

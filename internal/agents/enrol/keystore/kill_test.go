package keystore

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
)

// homeVariable is the environment variable that passes the installation directory to
// the child process of TestStore_Killed.
const homeVariable = "TESTUDO_KEYSTORE_KILLED"

// runChild adds and removes agents until the process is killed, and prints each
// acknowledged operation.
func runChild(dir string) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	s, err := Open(root, Options{})
	if err != nil {
		return err
	}
	go func() { _ = s.Run(context.Background()) }()
	var wg sync.WaitGroup
	for worker := range 16 {
		wg.Go(func() {
			for n := 0; ; n++ {
				e, err := s.Add(context.Background(), newcomer(fmt.Sprintf("agent-%d-%d-%d", os.Getpid(), worker, n), "any"))
				if err != nil {
					panic(err)
				}
				fmt.Print("added ", lineText(e))
				if n%8 != 7 {
					continue
				}
				// Announce the removal first: the process may be killed after the
				// removal but before it prints "removed".
				fmt.Printf("removing %s\n", e.ID)
				if _, err := s.Remove(context.Background(), e.ID, true); err != nil {
					panic(err)
				}
				fmt.Printf("removed %s\n", e.ID)
			}
		})
	}
	wg.Wait()
	return nil
}

// Acknowledged changes survive repeated kills of the process, and no id is reused.
func TestStore_Killed(t *testing.T) {
	if dir := os.Getenv(homeVariable); dir != "" {
		if err := runChild(dir); err != nil {
			t.Fatal(err)
		}
		return
	}
	root, dir := newHome(t)
	added, leaving, gone := map[string]string{}, map[string]bool{}, map[string]bool{}
	for round := range 8 {
		runAndKill(t, dir, 60+round*17, func(words []string, said string) {
			id := words[1]
			switch words[0] {
			case "added":
				if _, twice := added[id]; twice {
					t.Errorf("id %s is given twice", id)
				}
				added[id] = strings.TrimPrefix(said, "added ")
			case "removing":
				leaving[id] = true
			case "removed":
				gone[id] = true
			}
		})
	}
	s, stop := start(t, root, Options{})
	if _, unclean := s.Unclean(); !unclean {
		t.Error("the kill wasn't reported as an unclean shutdown")
	}
	for id, want := range added {
		e, exists := s.ByID(id)
		if gone[id] && exists || !exists && !leaving[id] || exists && lineText(e) != want+"\n" {
			t.Errorf("%s: %v, there %v, removed %v", id, e, exists, gone[id])
		}
	}
	if e := mustAdd(t, s, newcomer("after", "any")); added[e.ID] != "" {
		t.Errorf("id %s is given twice", e.ID)
	}
	stop()
	if left, _ := filepath.Glob(filepath.Join(dir, "etc/.*")); len(left) > 0 {
		t.Errorf("%q is left", left)
	}
	f, err := os.Open(filepath.Join(dir, layout.Keys))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if bad, err := agent.ReadKeys(f, agent.KeyLimits{}, func(agent.Key) {}); err != nil || len(bad) > 0 {
		t.Error(bad, err)
	}
}

// runAndKill starts the child process and calls said with each line of its output. It
// kills the process after the given number of lines.
func runAndKill(t *testing.T, dir string, after int, said func(words []string, line string)) {
	t.Helper()
	c := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestStore_Killed$")
	c.Env = append(os.Environ(), homeVariable+"="+dir)
	out, err := c.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	lines := bufio.NewScanner(out)
	for n := 0; lines.Scan(); n++ {
		if n == after {
			_ = c.Process.Kill()
		}
		if words := strings.Fields(lines.Text()); len(words) >= 2 {
			said(words, lines.Text())
		}
	}
	if err := c.Wait(); err == nil {
		t.Error("it ended by itself")
	}
}

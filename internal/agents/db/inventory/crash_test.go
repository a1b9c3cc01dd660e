package inventory

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"testing"

	"testudo/internal/installation/agent"
	"testudo/internal/testkit/check"
)

// crashDirEnv names the environment variable that passes the directory to TestCrash's
// child process.
const crashDirEnv = "INVENTORY_CRASH_DIR"

const crashAgents = 6

// storedHotfixes returns the number of an agent's hotfixes, and checks that the series has
// no gaps.
func storedHotfixes(t *testing.T, s *Store, id agent.ID) int {
	t.Helper()
	var rows []struct{ Ordered, Other int }
	check.Must(t, json.Unmarshal([]byte(query(t, s, id, inOrder)), &rows))
	if rows[0].Other != 0 {
		t.Fatalf("agent %v has lost commands other than the last: %+v", id, rows[0])
	}
	return rows[0].Ordered
}

// writeForever keeps adding consecutively numbered hotfixes for each agent, using Post,
// Query and Exec. After each Exec, which commits, it prints the agent's id and its number
// of hotfixes.
func writeForever(t *testing.T, dir string) {
	s := openStore(t, Options{Dir: dir, QueueBytes: 64 << 10, MaxOpen: crashAgents - 2})
	var next [crashAgents]int
	for id := range agent.ID(crashAgents) {
		next[id] = storedHotfixes(t, s, id)
	}
	for i := 0; ; i++ {
		id := agent.ID(i % crashAgents)
		command := hotfix(strconv.Itoa(next[id]))
		next[id]++
		var err error
		switch {
		case i%199 == 0:
			if _, err = s.Exec(t.Context(), id, command); err == nil {
				_, err = fmt.Fprintln(os.Stdout, int(id), next[id])
			}
		case i%43 == 0:
			_, err = s.Query(t.Context(), id, command)
		default:
			err = s.Post(t.Context(), id, command)
		}
		check.Must(t, err)
	}
}

// TestCrash repeatedly kills a process in the middle of writing. Each file must stay
// intact and hold a prefix of its commands that includes every acknowledged one.
func TestCrash(t *testing.T) {
	if dir := os.Getenv(crashDirEnv); dir != "" {
		writeForever(t, dir)
	}
	dir := t.TempDir()
	for round := range 6 {
		acknowledged := killAfter(t, dir, 1+round)
		s := openStore(t, Options{Dir: dir})
		for id := range agent.ID(crashAgents) {
			if got := query(t, s, id, "PRAGMA integrity_check"); got != `[{"integrity_check":"ok"}]` {
				t.Fatalf("agent %v: %s", id, got)
			}
			if got := storedHotfixes(t, s, id); got < acknowledged[id] {
				t.Fatalf("agent %v has %d hotfixes, but %d were acknowledged", id, got, acknowledged[id])
			}
		}
		check.Must(t, s.Close())
	}
}

// killAfter runs writeForever in a child process and kills it once it has printed the given
// number of lines. It returns each agent's last acknowledged number of hotfixes.
func killAfter(t *testing.T, dir string, lines int) (acknowledged [crashAgents]int) {
	t.Helper()
	program, err := os.Executable()
	check.Must(t, err)
	child := exec.CommandContext(t.Context(), program, "-test.run=^TestCrash$")
	child.Env = append(os.Environ(), crashDirEnv+"="+dir)
	out, err := child.StdoutPipe()
	check.Must(t, err)
	check.Must(t, child.Start())
	defer func() {
		check.Must(t, child.Process.Kill())
		_ = child.Wait() // ignore the error: we killed the process
	}()
	scanner := bufio.NewScanner(out)
	for range lines {
		var id, count int
		scanner.Scan()
		if _, err := fmt.Sscan(scanner.Text(), &id, &count); err != nil {
			t.Fatalf("the child process printed %q", scanner.Text())
		}
		acknowledged[id] = count
	}
	return acknowledged
}

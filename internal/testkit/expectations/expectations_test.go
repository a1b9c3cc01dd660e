package expectations

import (
	"fmt"
	"maps"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing"
	"text/tabwriter"

	"testudo/internal/testkit/long"
	"testudo/internal/testkit/recording"
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(400) // collect less often: loading rulesets creates a lot of garbage
	long.UseMemory()
	long.Parallel(long.Pick(4, 1))
	m.Run()
}

// TestExpectations checks that every line passes or is listed in knownFailures.
func TestExpectations(t *testing.T) {
	t.Parallel()
	path := os.Getenv("TESTUDO_EXPECTATIONS")
	if path == "" {
		path = recording.Path(t, "spec/api-expectations.jsonl")
	}
	modules := readModules(t, path)
	all, listed := 0, 0
	for _, m := range modules {
		for _, l := range m.lines {
			all++
			if l.listed() != nil {
				listed++
			}
		}
	}
	if listed*100 > all*3 {
		t.Errorf("%d of %d lines are listed as failing; at most 3 in 100 may be", listed, all)
	}
	playAll(t, modules)
}

// TestOwnLines runs the expectations that we wrote from the specification, mostly about
// changing agents and groups. They need no data from outside the repository.
//
// Upgrades come before restarts. A restarted agent can be "pending" for a moment after
// Settle has seen its old state, and a request that upgrades some agents can't be repeated.
func TestOwnLines(t *testing.T) {
	t.Parallel()
	playAll(t, readModules(t, "testdata/own.jsonl"))
}

// sampledModules are the modules that run even without TESTUDO_LONG=1. None of them loads
// Wazuh's ruleset.
var sampledModules = []string{"own", "agent_GET", "agent_POST", "security_GET", "security_PUT", "rbac_white_security"}

// playAll runs the lines of each module on a new cluster, and logs a table of the results.
func playAll(t *testing.T, modules []*module) {
	results := &table{rows: map[string]*row{}}
	t.Cleanup(func() { t.Log(results) })
	for _, m := range modules {
		t.Run(m.name, func(t *testing.T) {
			if !slices.Contains(sampledModules, m.name) {
				long.Only(t)
			}
			t.Parallel()
			p := newPlayer(t, m.fixtureOptions(t))
			for _, l := range m.lines {
				known := l.listed()
				err := p.play(l, known != nil)
				results.add(l.tag(), err == nil, known != nil)
				switch {
				case err != nil && known != nil && known.symptom.MatchString(err.Error()):
					t.Logf("%s fails as listed: %s", l.ID, known.reason)
				case err != nil:
					t.Errorf("%s: %v", l.ID, err)
				case known != nil:
					t.Errorf("%s passes; remove it from knownFailures", l.ID)
				}
			}
		})
	}
}

// table counts the lines that have been played, by tag.
type table struct {
	mu   sync.Mutex
	rows map[string]*row
}

type row struct{ passed, listed, failed int }

const total = "all"

func (t *table) add(tag string, passed, listed bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, name := range []string{tag, total} {
		if t.rows[name] == nil {
			t.rows[name] = new(row)
		}
		r := t.rows[name]
		switch {
		case passed:
			r.passed++
		case listed:
			r.listed++
		default:
			r.failed++
		}
	}
}

func (t *table) String() string {
	var text strings.Builder
	w := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprint(w, "\nTag\tLines\tPassed\tListed\tFailed\n")
	for _, tag := range slices.Sorted(maps.Keys(t.rows)) { // tags start with capitals, so the total comes last
		r := t.rows[tag]
		fmt.Fprintf(w, "%s\t%d\t%d\t%d\t%d\n", tag, r.passed+r.listed+r.failed, r.passed, r.listed, r.failed)
	}
	w.Flush()
	return text.String()
}

package web

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"text/tabwriter"

	"testudo/internal/testkit/long"
	"testudo/internal/testkit/recording"
)

// TestExpectations checks that every line passes or is listed in knownFailures. A line is a
// request of a client of Wazuh 4.7.5, and the answer that it expects.
//
// The lines come from spec/api-expectations.jsonl among the recordings, or from the file that
// TESTUDO_EXPECTATIONS names. With -v, the test prints how many lines of each tag pass:
//
//	TESTUDO_LONG=1 go test -v ./e2e/web -run Expectations
//	go test ./e2e/web -run Expectations/agent_GET -patience 1s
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

// TestExpectations_OwnLines runs the expectations that we wrote from the specification, mostly about
// changing agents and groups. They need no data from outside the repository.
//
// Upgrades come before restarts. A restarted agent can be "pending" for a moment after
// Settle has seen its old state, and a request that upgrades some agents can't be repeated.
func TestExpectations_OwnLines(t *testing.T) {
	t.Parallel()
	playAll(t, readModules(t, "testdata/own.jsonl"))
}

// sampledModules are the modules that run even without TESTUDO_LONG=1. None of them loads
// Wazuh's ruleset.
var sampledModules = []string{"own", "agent_GET", "agent_POST", "security_GET", "security_PUT", "rbac_white_security"}

// playAll runs the lines of each module on a new cluster, and logs a table of the results.
func playAll(t *testing.T, modules []*expectationModule) {
	results := &scoreTable{rows: map[string]*scoreRow{}}
	t.Cleanup(func() { t.Log(results) })
	for _, m := range modules {
		t.Run(m.name, func(t *testing.T) {
			if !slices.Contains(sampledModules, m.name) {
				long.Only(t, "each module needs a new cluster, and many load Wazuh's ruleset")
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

// scoreTable counts the lines that have been played, by tag.
type scoreTable struct {
	mu   sync.Mutex
	rows map[string]*scoreRow
}

type scoreRow struct{ passed, listed, failed int }

const allTags = "all"

func (t *scoreTable) add(tag string, passed, listed bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, name := range []string{tag, allTags} {
		if t.rows[name] == nil {
			t.rows[name] = new(scoreRow)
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

func (t *scoreTable) String() string {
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

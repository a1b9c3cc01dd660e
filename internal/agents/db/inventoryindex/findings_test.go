package inventoryindex

import (
	"context"
	"hash/maphash"
	"strings"
	"testing"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/throttle"
	"testudo/internal/testkit/indexertest"
)

const findingsIndex = "wazuh-states-vulnerabilities-prod"

// fakeScanner gives all agents the same findings.
type fakeScanner struct {
	isOn       bool
	found      Findings
	renderings int
}

func (s *fakeScanner) IsOn() (bool, <-chan struct{})               { return s.isOn, nil }
func (s *fakeScanner) Watch(context.Context, func(agent.ID))       {}
func (s *fakeScanner) Findings(context.Context, agent.ID) Findings { return s.found }

// find sets the findings from a list of PACKAGE=DESCRIPTION.
func (s *fakeScanner) find(list string) {
	s.found = Findings{Digest: maphash.String(seed, list) | 1, Rows: func(yield func(string, map[string]string) bool) {
		s.renderings++
		for entry := range strings.FieldsSeq(list) {
			name, text, _ := strings.Cut(entry, "=")
			yield(name, map[string]string{"package.name": name, "vulnerability.description": text})
		}
	}}
}

func newScanningNode(t *testing.T, mock *indexertest.Mock, s *fakeScanner, name string, master *testNode) *testNode {
	n := newNode(t, &indexertest.Server{URL: mock.URL}, name, master, 1)
	n.Scanner, n.FindingsCluster, n.Pacer = s, "Prod", new(throttle.Pacer)
	n.restart()
	return n
}

func TestFindings_OnlyDifferencesAreWritten(t *testing.T) {
	mock, s := indexertest.NewMock(t), new(fakeScanner)
	m := newScanningNode(t, mock, s, "m", nil)
	m.edit(2, func(a *agentdb.Agent) { a.ID, a.Node = 2, "wazuh" })
	step := func(n *testNode, written, deleted uint64) {
		t.Helper()
		n.markFindings(1)
		n.markFindings(2)
		n.after(time.Minute)
		n.expectCounts(written, deleted, 0)
	}
	s.find("a=old b=old c=old")
	step(m, 0, 0)
	if mock.Stored("/"+findingsIndex) != nil {
		t.Fatal("the index exists although scanning is off")
	}
	s.isOn = true
	step(m, 3, 0)
	step(m, 3, 0)
	if s.renderings != 1 {
		t.Errorf("unchanged findings were rendered %d times", s.renderings)
	}
	first := string(mock.Documents(findingsIndex)[0].Source)
	s.find("a=new b=old")
	step(m, 4, 1)
	got := string(mock.Documents(findingsIndex)[0].Source)
	if got != strings.Replace(first, "old", "new", 1) || detectionTime([]byte(got)) == nil {
		t.Errorf("%s became %s", first, got)
	}
	m.restart()
	step(m, 0, 0)

	w := newScanningNode(t, mock, s, "w", m) // the agent moves
	step(w, 0, 0)
	s.found = Findings{IsStale: true}
	step(w, 0, 0)
	s.found = Findings{Digest: 1, IsInstalled: func(name, _ string) bool { return name == "a" }}
	step(m, 0, 0)
	step(w, 0, 1)

	s.isOn = false
	m.remove(1)
	step(m, 0, 0)
	s.isOn = true
	step(m, 0, 1)
}

func TestRenderFindings_CountsRowsBeyondTheLimit(t *testing.T) {
	s := &fakeScanner{isOn: true}
	n := newScanningNode(t, indexertest.NewMock(t), s, "m", nil)
	n.after(0)
	s.find("a=" + strings.Repeat("\x01", maxTableBytes/6) + " b=x c=x") // each of these bytes takes six in a document
	if got := n.renderFindings(t.Context(), start, origin{id: "001"}, s.found); len(got.documents) != 1 || got.excess != 2 {
		t.Errorf("%d documents, %d rows beyond", len(got.documents), got.excess)
	}
}

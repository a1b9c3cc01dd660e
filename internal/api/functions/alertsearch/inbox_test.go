package alertsearch

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"testudo/internal/api/call/result"
	"testudo/internal/api/functions/inbox"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/sorted"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/ledgertest"
)

// useInbox gives the world a new, empty inbox.
func (w *world) useInbox() {
	dir := w.t.TempDir()
	check.Must(w.t, os.MkdirAll(filepath.Join(dir, "queue/db"), 0o750))
	home, err := confine.Open(dir)
	check.Must(w.t, err)
	w.t.Cleanup(func() { home.Close() })
	store := inbox.NewStore(inbox.Config{
		Home:          home,
		Tables:        ledgertest.Master(home, nil),
		Visible:       w.nodes[0].VisibleTo,
		IsFormer:      w.nodes[0].cfg.IsFormer,
		RetentionDays: func() int { return 0 },
		Log:           slog.New(slog.DiscardHandler),
	})
	var running sync.WaitGroup
	running.Go(func() { store.Run(w.t.Context()) })
	w.t.Cleanup(running.Wait)
	w.inbox = store
	for _, n := range w.nodes {
		n.UseInbox(store)
	}
}

func (w *world) groups(state inbox.State, text string) []Group {
	return w.ask(admin, Query{State: state, Text: text, Since: "100d", Groups: MaxGroups}).Groups
}

func (w *world) act(action inbox.Action, groups []Group) []*inbox.Entry {
	w.t.Helper()
	args := inbox.Request{Action: action, Text: "because"}
	for i := range groups {
		args.Tickets = append(args.Tickets, groups[i].Standing.Ticket)
	}
	text, _ := json.Marshal(args)
	r := inboxRequest("act")
	r.Args, _ = result.SplitObject(text)
	a, err := call[answer[inbox.Outcome]](w.t.Context(), w, admin, r)
	if err != nil || len(a.Data.Skipped) > 0 {
		w.t.Fatalf("%s: %v %q", action, err, a.Data.Skipped)
	}
	return a.Data.Changed
}

func (w *world) wantState(state inbox.State, ids string) *Result {
	w.t.Helper()
	r := w.ask(admin, Query{State: state, Since: "100d", Rows: 100, Groups: 100})
	got := strings.Join(sorted.Strings(slices.Values(names(r))), " ")
	if got != ids || r.Counts.Total() != len(r.Rows) {
		w.t.Errorf("%s are %q, counted as %d; want %q\n%v %v", state, got, r.Counts.Total(), ids, r.Gaps, r.Notes)
	}
	return r
}

// attack returns an alert of one and the same group.
func attack(name string, age time.Duration) testAlert {
	return testAlert{name: name, age: age, level: 10, rule: 5712, agent: 1, log: name}
}

func TestInbox_ClosingCoversOnlyWhatWasSeen(t *testing.T) {
	today, yesterday := daysAgo(0), daysAgo(1)
	for name, c := range map[string]struct {
		before, after func(a, b *testNode) // the user's look
		query         string
	}{
		"a newer alert":    {after: func(a, _ *testNode) { a.raise(today, attack("unseen", 0)) }},
		"a late alert":     {after: func(a, _ *testNode) { a.raise(today, attack("unseen", 30*time.Minute)) }},
		"the agent moves":  {after: func(_, b *testNode) { b.raise(today, attack("unseen", 30*time.Minute)) }},
		"a restored file":  {after: func(a, _ *testNode) { a.raise(fileID{Day: yesterday.Day, Number: 1}, attack("unseen", day)) }},
		"a completed file": {after: func(a, _ *testNode) { a.raise(yesterday, attack("unseen", day)) }},
		"a new disk": {after: func(a, _ *testNode) {
			os.Remove(a.path(today))
			a.raise(today, attack("unseen", 0))
		}},
		"a node that was down": {after: func(_, b *testNode) { b.Connected = true }, before: func(_, b *testNode) {
			b.raise(today, attack("unseen", 30*time.Minute))
			b.Connected = false
		}},
		"before the period": {before: func(a, _ *testNode) { a.raise(today, attack("unseen", 5*day)) }},
		"outside the query": {query: "seen group:odd agent:1 node:a", before: func(a, _ *testNode) { a.raise(today, attack("unseen", 30*time.Minute)) }},
		"a lower level": {query: "level:>=7", before: func(a, _ *testNode) {
			a.raise(today, testAlert{name: "unseen", age: 30 * time.Minute, level: 3, rule: 5712, agent: 1})
		}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, "a", "b")
			w.useInbox()
			a, b := w.nodes[0], w.nodes[1]
			a.raise(yesterday, attack("seen", day+time.Hour))
			a.raise(today, attack("seen", time.Hour))
			if c.before != nil {
				c.before(a, b)
			}
			a.raise(today, attack("seen", time.Minute))
			shown := w.ask(admin, Query{State: inbox.Open, Text: c.query, Since: "3d", Groups: 10}).Groups
			if c.after != nil {
				c.after(a, b)
			}
			w.act(inbox.Close, shown)
			a.compress(yesterday)
			a.index()
			s := w.wantState(inbox.Open, "unseen").Groups[0].Standing
			if s.State != inbox.Open || s.LastClose.Count != 3 || c.query == "" && s.Reopened != (c.after != nil) {
				t.Errorf("the standing is %+v", s)
			}
		})
	}
}

// walkStates takes the alerts of raiseForWalk through all states.
func (w *world) walkStates() {
	w.act(inbox.Take, w.groups(inbox.Open, "rule:5712"))
	w.wantState(inbox.Taken, "x y z")
	w.act(inbox.Close, w.groups(inbox.Open, "rule:5712 not full_log:y"))
	w.wantState(inbox.Taken, "")
	w.wantState(inbox.Closed, "x z")
	if s := w.groups(inbox.All, "rule:5712")[0].Standing; s.Open != 1 || s.Reopened {
		w.t.Errorf("partly closed: %+v", s)
	}
	w.act(inbox.Close, w.groups(inbox.Open, ""))
	w.wantState(inbox.Open, "")
	w.act(inbox.Reopen, w.groups(inbox.Closed, "full_log:z"))
	w.wantState(inbox.Open, "z")
}

func raiseForWalk(n *testNode) {
	n.raise(daysAgo(0), attack("x", 3*time.Second), attack("y", 2*time.Second), attack("z", time.Second), testAlert{name: "device", rule: 7})
}

func TestInbox_SameInFilesAndBucket(t *testing.T) {
	w := withBucket(t, newWorld(t, "a", "b"))
	w.useInbox()
	b := w.nodes[1]
	raiseForWalk(b)
	w.walkStates()
	w.upload(b, 0)
	w.stop(b)
	w.wantState(inbox.Open, "z")
	w.useInbox()
	w.walkStates()
	b.Connected = true
	w.wantState(inbox.Open, "z")
}

func TestOpenSearch_InboxIsTheSameAsInFiles(t *testing.T) {
	w := newIndexedWorld(t, "a", "b")
	w.useInbox()
	b := w.nodes[1]
	raiseForWalk(b)
	w.walkStates()
	w.sendFiles()
	b.Connected = false
	w.wantState(inbox.Open, "z")
	w.useInbox()
	w.walkStates()
	b.raise(daysAgo(0), attack("undelivered", 0))
	b.Connected = true
	w.wantState(inbox.Open, "undelivered z")
}

func TestInbox_SpansAreBounded(t *testing.T) {
	w := newWorld(t, "a")
	w.useInbox()
	for age := range maxGroupSpans + 5 {
		w.nodes[0].raise(daysAgo(age), attack("daily", time.Duration(age)*day))
	}
	shown := w.groups(inbox.Open, "")
	if n := len(shown[0].Seen.Spans); n != maxGroupSpans {
		t.Errorf("%d spans", n)
	}
	w.act(inbox.Close, shown)
	w.wantState(inbox.Open, "")
}

func TestInbox_SaysWhatItDoesntKnow(t *testing.T) {
	w := newWorld(t, "a", "b")
	w.nodes[1].raise(daysAgo(0), attack("x", 0))
	wantNote(t, w.wantState(inbox.Open, "x"), "closed alerts are listed too")
	if w.wantState(inbox.Closed, "").Complete() {
		t.Error("without an inbox, the closed alerts are known")
	}
	w.useInbox()
	w.nodes[1].inbox.Store(nil)
	r := w.wantState(inbox.Open, "x")
	wantNote(t, r, "b can’t get the inbox")
	if r.Groups[0].Standing.Ticket != "" || w.wantState(inbox.Closed, "").Complete() {
		t.Error("a node without the inbox seems to know it")
	}
	w.nodes[0].raise(daysAgo(0), attack("y", 0))
	if closed := w.act(inbox.Close, w.groups(inbox.Open, ""))[0].Count; closed != 1 {
		t.Errorf("%d alerts count as closed, although b has one of the two", closed)
	}
	w.wantState(inbox.Open, "x")
}

// BenchmarkInbox measures the search of the first screen, before and after 100,000 groups are closed.
// They have one alert each, in the period or before it. 2,000 of them have 50 later alerts.
func BenchmarkInbox(b *testing.B) {
	const groups, agents = 100_000, 1000
	for _, age := range []int{0, 3} {
		w := newWorld(b, "a")
		w.useInbox()
		closed, open := make([]testAlert, groups), make([]testAlert, groups)
		for i := range groups {
			closed[i] = testAlert{age: time.Duration(age)*day + 2*time.Hour, level: 10, rule: 1 + i/agents, agent: agent.ID(1 + i%agents)}
			open[i] = testAlert{level: 10, rule: 1 + i%2000/100, agent: agent.ID(1 + i%100)}
		}
		w.nodes[0].raise(daysAgo(age), closed...)
		w.nodes[0].raise(daysAgo(0), open...)
		w.nodes[0].index()
		measure := func(name string, state inbox.State) {
			b.Run(fmt.Sprintf("age=%dd/%s", age, name), func(b *testing.B) {
				for b.Loop() {
					w.ask(admin, Query{State: state, Level: Medium, Since: "24h", Groups: 50, Bars: 100})
				}
			})
		}
		measure("without-inbox", "")
		measure("none-closed", inbox.Open)
		for rule := range groups / agents {
			q := Query{State: inbox.Open, Text: fmt.Sprint("rule:", 1+rule), Since: "7d", Until: "1h", Groups: agents}
			w.act(inbox.Close, w.ask(admin, q).Groups)
		}
		measure("100000-closed", inbox.Open)
	}
}

func TestInbox_UnreadableBlockStaysOpen(t *testing.T) {
	w := newWorld(t, "a")
	w.useInbox()
	a := w.nodes[0]
	for i, name := range []string{"first", "unseen", "last"} { // one block each
		alert := attack(name, time.Duration(3-i)*time.Minute)
		alert.log = "word" + strings.Repeat(" ", 1<<20)
		a.raise(daysAgo(0), alert)
	}
	a.index()
	whole, err := os.ReadFile(a.path(daysAgo(0)))
	check.Must(t, err)
	check.Must(t, os.WriteFile(a.path(daysAgo(0)), []byte(strings.Replace(string(whole), "unseen", "broken", 1)), 0o600))
	w.act(inbox.Close, w.groups(inbox.Open, "word"))
	check.Must(t, os.WriteFile(a.path(daysAgo(0)), whole, 0o600))
	w.wantState(inbox.Open, "unseen")
}

func TestOldestAlert_CoversBucketAndAbsentNodes(t *testing.T) {
	w := withBucket(t, newWorld(t, "a", "b"))
	b := w.nodes[1]
	w.upload(b, 9, "old")
	w.upload(b, 0, "new")
	w.prune(b, 9)
	if age := time.Since(w.OldestAlert(t.Context())); age < 9*day || age > 12*day {
		t.Errorf("the oldest alert is %v old", age)
	}
	w.stop(b)
	w.Cluster.nodes.results = nil
	if oldest := w.OldestAlert(t.Context()); !oldest.IsZero() {
		t.Errorf("without a node, the oldest alert is of %v", oldest)
	}
}

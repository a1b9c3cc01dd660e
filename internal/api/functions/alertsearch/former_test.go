package alertsearch

import (
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/testkit/check"
)

const onlyAgent1 = `{"rbac_mode":"white","agent:read":{"agent:id:001":"allow"}}`

// retirePayroll makes the agent "payroll" a former holder of its id.
func (w *world) retirePayroll() {
	for _, n := range w.nodes {
		n.cfg.IsFormer = func(_ agent.ID, name agent.NameHash) bool { return name == agent.HashName("payroll") }
	}
}

// passOnID returns an alert of a former holder of the id 001, and one of its present holder.
func passOnID(w *world) string {
	w.retirePayroll()
	former := testAlert{name: "former", agent: 1, age: 2 * time.Minute}.line()
	return strings.Replace(former, "Web-001", "payroll", 1) + testAlert{name: "present", agent: 1, age: time.Minute}.line()
}

func wantFormerHidden(t *testing.T, w *world) {
	wantNames(t, w.find(user(t, onlyAgent1), "", 10, ""), "present")
	wantNames(t, w.find(admin, "group:odd", 10, ""), "present")
	wantNames(t, w.find(admin, "agent.id:00*", 10, ""), "present former")
	reader := user(t, onlyAgent1)
	for _, text := range []string{"", "former", "absent", "level:15", "agent.id:002", "group:even"} {
		wantFormersNote(t, w.find(reader, text, 10, ""), true)
	}
	wantFormersNote(t, w.ask(reader, Query{Since: "110s", Rows: 10}), false)
	wantFormersNote(t, w.find(user(t, strings.Replace(onlyAgent1, "001", "003", 1)), "group:odd", 10, ""), false)
	for text, want := range map[string]bool{"": false, "agent.id:00*": false, "group:even": false, "group:odd absent": true} {
		wantFormersNote(t, w.find(admin, text, 10, ""), want)
	}
}

func wantFormersNote(t *testing.T, r *Result, want bool) {
	t.Helper()
	if slices.Contains(r.Notes, formersNote) != want {
		t.Errorf("the notes are %q", r.Notes)
	}
}

func TestFormerHolder_NoteCoversThePeriod(t *testing.T) {
	w := newWorld(t, "a", "b")
	w.retirePayroll()
	earlier := daysAgo(2)
	for _, n := range w.nodes {
		n.write(earlier, strings.Replace(testAlert{agent: 1, age: 2 * day}.line(), "Web-001", "payroll", 1))
		n.raise(daysAgo(0), numbered("new", 9, time.Minute)...)
		n.compress(earlier)
		n.index()
	}
	reader := user(t, onlyAgent1)
	for _, text := range []string{"", "absent"} { // the first fills its page from the newest file
		found := w.ask(reader, Query{Text: text, Rows: 1})
		if !slices.Equal(found.Notes, []string{formersNote}) || len(found.Gaps) > 0 {
			t.Errorf("%q has the notes %q and the gaps %v", text, found.Notes, found.Gaps)
		}
	}
}

func TestFormerHolder_FollowNotesOnce(t *testing.T) {
	w := newWorld(t, "master")
	var cursor string
	for _, want := range [][]string{{formersNote}, nil} {
		w.nodes[0].write(daysAgo(0), passOnID(w))
		feed, err := w.Follow(t.Context(), user(t, onlyAgent1), Query{Since: "1h"}, cursor)
		check.Must(t, err)
		if !slices.Equal(feed.Notes, want) || len(feed.Rows) != 1 {
			t.Errorf("got %+v", feed)
		}
		cursor = feed.Cursor
	}
}

func TestFormerHolder(t *testing.T) {
	w := newWorld(t, "master")
	w.nodes[0].write(daysAgo(0), passOnID(w))
	wantFormerHidden(t, w)
	a, err := w.nodes[0].alert(t.Context(), user(t, onlyAgent1).Permissions, place{Position: at(daysAgo(0), 0)})
	if a != nil || err != nil {
		t.Errorf("got %+v, %v", a, err)
	}
}

func TestOpenSearch_FormerHolder(t *testing.T) {
	w := newIndexedWorld(t, "master", "dead")
	w.send("prod", "dead", passOnID(w.world))
	w.nodes[1].Connected = false
	wantFormerHidden(t, w.world)
}

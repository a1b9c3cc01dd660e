package alertsearch

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

func failedLogins(rule, n int, user, source string) []testAlert {
	return slices.Repeat([]testAlert{{
		name: "Login of " + user + " failed.", age: time.Minute, rule: rule, agent: 1,
		data: fmt.Sprintf(`{"srcip":%q,"dstuser":%q}`, source, user),
	}}, n)
}

// raiseCaptionCases raises groups on two nodes, and returns the right captions by rule.
func raiseCaptionCases(w *world) map[int]Caption {
	const one, other = "203.0.113.7", "203.0.113.9"
	// The first lines must differ, because they identify the files.
	w.nodes[0].raise(daysAgo(0), slices.Concat(failedLogins(4, 1, "admin", other), failedLogins(1, 2, "root", one))...)
	w.nodes[1].raise(daysAgo(0), slices.Concat(
		failedLogins(1, 30, "root", one),
		failedLogins(2, 5, "root", one), failedLogins(2, 1, "root", other), failedLogins(2, 5, "root", one),
		failedLogins(3, 1, "the admin", one), failedLogins(3, 1, "root", one),
		failedLogins(4, 1, "root", one),
		failedLogins(5, 1, "admin", other), failedLogins(5, maxComparedGroup, "root", one),
	)...)
	return map[int]Caption{
		1: {"Login of root failed.", "from " + one},
		2: {"Login of root failed.", ""},
		3: {"Login of … failed.", "from " + one},
		4: {"Login of … failed.", ""},
		5: {"Login of … failed.", ""},
	}
}

func wantCaptions(t *testing.T, w *world, want map[int]Caption) {
	t.Helper()
	r := w.ask(admin, Query{Since: "1h", Groups: 10, Top: []string{"rule"}, Values: 10})
	if len(r.Groups) != len(want) {
		t.Fatalf("got the groups %s, with the gaps %v", describeGroups(r), r.Gaps)
	}
	for _, g := range r.Groups {
		if g.Caption != want[g.Rule] {
			t.Errorf("rule %d has the caption %q, want %q", g.Rule, g.Caption, want[g.Rule])
		}
	}
	for _, g := range r.Groups {
		want := g.Latest.Description
		if g.Rule >= 3 {
			want += " (Others may differ.)"
		}
		if g.Title() != want {
			t.Errorf("rule %d has the title %q, want %q", g.Rule, g.Title(), want)
		}
	}
	for _, v := range r.Top[0].Values {
		if v.Value >= "3" && v.Label != "Login of … failed." {
			t.Errorf("rule %s has the label %q", v.Value, v.Label)
		}
	}
}

func TestGroups_CaptionFitsEveryAlert(t *testing.T) {
	w := newWorld(t, "a", "b")
	want := raiseCaptionCases(w)
	wantCaptions(t, w, want)
	w.nodes[1].compress(daysAgo(0))
	w.nodes[1].index()
	wantCaptions(t, w, want)
}

func TestOpenSearch_CaptionFitsEveryAlert(t *testing.T) {
	w := newIndexedWorld(t, "a", "b")
	want := raiseCaptionCases(w.world)
	w.sendFiles()
	w.nodes[1].Connected = false
	wantCaptions(t, w.world, want)
}

func TestTitles_AreReadable(t *testing.T) {
	const down = "a: The node is down"
	for other, want := range map[string]string{
		down:                                down,
		"b: The node is down":               "… The node is down",
		"a: The master holds back a change": "Among others: " + down,
		"b: The master holds back a change": "Among others: " + down,
	} {
		g := Group{Count: 2, Latest: Row{Description: down}, Caption: Caption{Description: commonText(down, other)}}
		v := nodeValue{Count: 2}
		v.setLabel(g.Caption.Description, down)
		var label ruleLabel
		label.add(v)
		for i, got := range []string{g.SharedText(), label.String(), commonLabel(down, other), commonLabel(want, down), commonLabel(down, want)} {
			if got != want {
				t.Errorf("title %d with %q is %q, want %q", i, other, got, want)
			}
		}
	}
}

func TestCommonLabel_KnowsTheExamplesOfRelease04(t *testing.T) {
	const down = "The node is down"
	if got := commonLabel("e.g. "+down, down); got != "Among others: "+down {
		t.Errorf("got %q", got)
	}
}

func TestGeneralise(t *testing.T) {
	for _, c := range []struct{ written, description, want string }{
		{"$(srcuser) ran a command as root.", "an ran a command as root.", "… ran a command as root."},
		{"A scan of 192.0.2.1 by root", "A scan of 192.0.2.1 by root", "A scan of 192.0.2.1 by root"},
		{"File $(file) was added.", "File /a long/na…", "File … was added."},
		{"Reworded: $(srcuser)", "an ran a command as root.", "… ran a command as …"},
		{"", "At 09:30:00 from 192.0.2.1:22 and 2001:db8::/64.", "At 09:30:00 from … and …"},
	} {
		s := Store{cfg: StoreConfig{Description: func(int) string { return c.written }}}
		if got := s.generalise(&Row{Description: c.description, quoted: []string{"an", "root"}}); got != c.want {
			t.Errorf("%q gives %q, want %q", c.description, got, c.want)
		}
	}
}

func TestWithoutVariables(t *testing.T) {
	if got := WithoutVariables("$(client) guessed passwords from $(srcip)."); got != "… guessed passwords from …" {
		t.Errorf("got %q", got)
	}
}

func FuzzCommonText(f *testing.F) {
	f.Add("from 192.0.2.1 to a b", "from 192.0.2.10 to b")
	f.Fuzz(func(t *testing.T, a, b string) {
		for word := range strings.FieldsSeq(commonText(a, b)) {
			isShared := slices.Contains(wordsOf(a), word) && slices.Contains(wordsOf(b), word)
			if a != b && word != omission && !isShared {
				t.Errorf("%q isn't in both %q and %q", word, a, b)
			}
		}
	})
}

func TestBucket_CaptionFitsEveryAlert(t *testing.T) {
	w := withBucket(t, newWorld(t, "a", "b"))
	want := raiseCaptionCases(w.world)
	w.upload(w.nodes[1], 0)
	w.stop(w.nodes[1])
	wantCaptions(t, w.world, want)
}

// BenchmarkGroups has enough small groups to use up the lines that a search may compare.
func BenchmarkGroups(b *testing.B) {
	w := newWorld(b, "a")
	for rule := range 100 {
		w.nodes[0].raise(daysAgo(0), failedLogins(1+rule%5, 5000, "root", "192.0.2.1")...)
		w.nodes[0].raise(daysAgo(0), failedLogins(10+rule, 25, "root", "192.0.2.1")...)
	}
	w.nodes[0].index()
	for b.Loop() {
		w.ask(admin, Query{Since: "24h", Groups: 50, Bars: 100})
	}
}

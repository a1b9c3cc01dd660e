package keytable_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
)

func parse(t testing.TB, text string) *keytable.Text {
	t.Helper()
	parsed, _, err := keytable.Parse([]byte(text))
	check.Must(t, err)
	return parsed
}

func keyLine(id int) string {
	return fmt.Sprintf("%03d host-%d 10.0.%d.%d %064x\n", id, id, id/256%256, id%256, id)
}

func keyLines(count int) string {
	var text strings.Builder
	for id := 1; id <= count; id++ {
		text.WriteString(keyLine(id))
	}
	return text.String()
}

func removal(t *keytable.Text, id int) (e keytable.Edit) {
	if l, ok := t.Find(keytable.ID, fmt.Sprint(id), nil); ok {
		e.Wipe = []keytable.Span{l.Span()}
	}
	return e
}

// open returns the table of a new home whose client.keys has the text, and that file's path.
func open(t testing.TB, text string) (*keytable.Table, string) {
	t.Helper()
	dir := t.TempDir()
	root, err := os.OpenRoot(dir)
	check.Must(t, err, root.Mkdir("etc", 0o750), root.WriteFile(layout.Keys, []byte(text), 0o640))
	t.Cleanup(func() { root.Close() })
	return keytable.Open(keytable.File{Home: root, NoSync: true}), filepath.Join(dir, layout.Keys)
}

func TestText_Find(t *testing.T) {
	text := parse(t, "007 a any k1\n7 b 10.0.0.0/8 k2\n003 !c any k3\n# 004 d any k4\n005 e !2001:0DB8:0:0:0:0:0:1 k5\n006 a any k6")
	for _, c := range []struct {
		field       keytable.Field
		value, want string
	}{
		{keytable.ID, "7", "k1"}, {keytable.ID, "0007", "k1"}, {keytable.ID, "3", ""}, {keytable.ID, "4", ""}, {keytable.ID, "", ""},
		{keytable.Name, "a", "k1"}, {keytable.Name, "b", "k2"}, {keytable.Name, "c", ""},
		{keytable.Address, "10.0.0.0", "k2"}, {keytable.Address, "2001:db8::1", "k5"}, {keytable.Address, "any", ""},
	} {
		if l, _ := text.Find(c.field, c.value, nil); l.Key().Secret.Reveal() != c.want {
			t.Errorf("field %d, %q: found the key %q, want %q", c.field, c.value, l.Key().Secret.Reveal(), c.want)
		}
	}
	if shown := fmt.Sprintf("%v %+v", text, slices.Collect(text.Lines())); strings.Contains(shown, "k1") {
		t.Errorf("a key is printed: %s", shown)
	}
}

// After any edits, the file, the text in memory and a fresh parse agree, and so does a copy that
// has followed the journal.
func TestTable_EditsKeepAllCopiesEqual(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		start := keyLines(rapid.IntRange(1, 40).Draw(r, "agents")) + rapid.SampledFrom([]string{"", "# note\n\n", "bad line\n", "900 last any k"}).Draw(r, "end")
		table, path := open(t, start)
		text, follower := table.Text(), parse(t, start)
		for next := 1000; next < 1000+rapid.IntRange(1, 60).Draw(r, "edits"); next++ {
			e := rapid.SampledFrom([]keytable.Edit{
				{Append: []byte(keyLine(next))}, {Compact: true}, removal(text, next-1), removal(text, next%40),
				{Wipe: removal(text, next%7).Wipe, Append: []byte(keyLine(next) + "002 !gone any k\n")},
			}).Draw(r, "edit")
			if text.Summary().Live > 1 || len(e.Wipe) == 0 {
				check.Must(t, table.Apply(table.Checksum(), []keytable.Edit{e}))
			}
		}
		edits, _, ok := text.EditsSince(follower.Summary().Checksum)
		for _, e := range edits {
			check.Must(t, follower.Check(e))
			follower.Apply(e)
		}
		onDisk, err := os.ReadFile(path)
		check.Must(t, err)
		fresh := parse(t, string(onDisk))
		for name, other := range map[string]*keytable.Text{"file": fresh, "follower": follower} {
			a, b := text.Summary(), other.Summary()
			if !ok || string(other.Bytes()) != string(text.Bytes()) || a.Checksum != b.Checksum || a.Live != b.Live || a.DeadBytes != b.DeadBytes || text.Sums().Total() != other.Sums().Total() {
				r.Fatalf("the %s differs: %+v, want %+v", name, b, a)
			}
		}
		for l := range fresh.Lines() {
			if found, _ := text.Find(keytable.Name, l.Key().Name, nil); l.Kind == keytable.Live && found != l {
				r.Fatalf("agent %s isn't found", l.Key().Text)
			}
		}
	})
}

func TestText_RefusesEditsOfAnotherText(t *testing.T) {
	text := parse(t, "001 a any k1\n# comment\n002 b any k2\n")
	for name, e := range map[string]keytable.Edit{
		"inside a line":   {Wipe: []keytable.Span{{At: 1, Len: 11}}},
		"another length":  {Wipe: []keytable.Span{{At: 0, Len: 11}}},
		"a comment":       {Wipe: []keytable.Span{{At: 13, Len: 9}}},
		"beyond the end":  {Wipe: []keytable.Span{{At: 1 << 32, Len: 12}}},
		"twice":           {Wipe: []keytable.Span{{At: 0, Len: 12}, {At: 0, Len: 12}}},
		"half a line":     {Append: []byte("003 c any k")},
		"untidy":          {Append: []byte("003 c any k\r\n")},
		"with compaction": {Append: []byte("003 c any k\n"), Compact: true},
	} {
		if err := text.Check(e); !errors.Is(err, keytable.ErrEdit) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestText_JournalIsBounded(t *testing.T) {
	text := parse(t, keyLine(1))
	first := text.Summary().Checksum
	_, _, cursor := text.ChangedSince(keytable.Cursor{})
	for id := 2; id < 30_000; id++ {
		text.Apply(keytable.Edit{Append: []byte(keyLine(id))})
	}
	_, all, cursor := text.ChangedSince(cursor)
	if _, _, ok := text.EditsSince(first); ok || !all {
		t.Error("the journal still reaches back to the start")
	}
	text.Apply(removal(text, 17))
	if ids, all, _ := text.ChangedSince(cursor); all || !slices.Equal(ids, []agent.ID{17}) {
		t.Errorf("changed: %v, all: %v", ids, all)
	}
}

func TestTable_FollowsOtherPrograms(t *testing.T) {
	table, path := open(t, keyLines(3))
	for _, step := range []struct {
		name, content    string
		live             int
		replaced, failed bool
	}{
		{"more lines", keyLines(5), 5, false, false},
		{"the same again", keyLines(5), 5, false, false},
		{"half a line", keyLines(5) + "006 f any k", 6, true, false},
		{"fewer lines", keyLines(2), 2, true, false},
		{"UTF-16", "\xff\xfe0\x000\x00", 2, false, true},
		{"from Windows", strings.ReplaceAll(keyLines(4), "\n", "\r\n"), 4, true, false},
		{"empty", "", 0, true, false},
	} {
		before := table.Text()
		check.Must(t, os.WriteFile(path+".new", []byte(step.content), 0o640), os.Rename(path+".new", path))
		if s := table.Refresh(); s.Text.Summary().Live != step.live || (s.Text != before) != step.replaced || (s.Err != nil) != step.failed {
			t.Errorf("%s: %d keys, replaced: %v, error %v", step.name, s.Text.Summary().Live, s.Text != before, s.Err)
		}
	}
	check.Must(t, os.Remove(path))
	if !table.Refresh().Missing || table.Checksum() != 0 {
		t.Error("a missing file goes unnoticed")
	}
}

// Wazuh's programs read client.keys again only if its inode or its time in seconds has changed.
func TestFile_AnnouncesARemoval(t *testing.T) {
	table, path := open(t, keyLines(3))
	state, file := table.Acquire(make(chan struct{}, 1))
	edit := removal(state.Text, 2)
	check.Must(t, file.Write(edit))
	state.Text.Apply(edit)
	earlier := time.Now().Add(-time.Minute)
	check.Must(t, os.Chtimes(path, earlier, earlier))
	_, err := file.Load(state.Text)
	check.Must(t, err)
	file.Announce()
	info, err := os.Stat(path)
	modified, statErr := file.Modified()
	check.Must(t, err, statErr)
	if !info.ModTime().After(earlier) || modified || file.HasNews() {
		t.Errorf("time %v, modified: %v", info.ModTime(), modified)
	}
}

// FuzzParse checks that a Text has the keys that agent.ReadKeys finds, also after a compaction.
func FuzzParse(f *testing.F) {
	f.Add("001 a any k\n# comment\n002 !b 10.0.0.1 k\n\n x\nbroken\n003 c !10.0.0.0/8 k more\r\n")
	f.Add("1 a any k\n1 a any k\n#        \n01 #a any k")
	f.Add("\ufeff1\ta  any k\r2 b any k")
	f.Fuzz(func(t *testing.T, content string) {
		text, _, err := keytable.Parse([]byte(content))
		if err != nil {
			return
		}
		text.Apply(keytable.Edit{Compact: true})
		live := 0
		_, _ = agent.ReadKeys(strings.NewReader(agent.CleanKeys(content)), agent.KeyLimits{}, func(k agent.Key) {
			if _, found := text.Key(k.ID); !k.Removed && found {
				live++
			} else if !k.Removed {
				t.Errorf("%q isn't found", k.Text)
			}
		})
		if s := text.Summary(); s.Live < live || s.DeadBytes > 0 {
			t.Errorf("%+v, want %d keys", s, live)
		}
	})
}

func FuzzReadTimes(f *testing.F) {
	f.Add("007 web-01 any 2026-01-02 03:04:05\n007\n\n008 db 2026-13-02 03:04:05", int64(0))
	f.Add("007 web-01 any 2026-01-02 03:04:05\n008 db any 2026-01-02 03:04:05\n", int64(40))
	root, err := os.OpenRoot(f.TempDir())
	check.Must(f, err, root.Mkdir("queue", 0o750))
	f.Cleanup(func() { root.Close() })
	f.Fuzz(func(t *testing.T, content string, tail int64) {
		check.Must(t, root.WriteFile(layout.AgentTimestamps, []byte(content), 0o640), keytable.ReadTimes(root, tail, func(id, _ string, added int64) {
			if added <= 0 || !slices.Contains(strings.Fields(content), id) {
				t.Errorf("agent %q at %d", id, added)
			}
		}))
	})
}

func BenchmarkParse_100000(b *testing.B) {
	text := keyLines(100_000)
	for b.Loop() {
		parse(b, text)
	}
}

func BenchmarkKey_AllOfAMillionInOrder(b *testing.B) {
	const count = 1_000_000
	text, id := keytable.Of([]byte(keyLines(count))), 0
	for b.Loop() {
		id = id%count + 1
		if _, ok := text.Key(agent.ID(id)); !ok {
			b.Fatal("no key for", id)
		}
	}
}

package confighistory

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"unicode"

	"testudo/internal/cluster/transport/operator"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/ledgertest"
)

// fakeSource accepts every file without the word BROKEN.
type fakeSource struct {
	mu       sync.Mutex
	home     confine.Dir
	accepted map[string][]byte
	held     map[string]string
	refuse   error
}

func (*fakeSource) Subscribe(chan<- struct{}) func()     { return func() {} }
func (*fakeSource) Rescan(context.Context, ...string)    {}
func (s *fakeSource) Check(context.Context, Edits) error { return s.refuse }

func (s *fakeSource) Install(_ context.Context, edits Edits) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, content := range edits {
		delete(s.held, name)
		switch {
		case bytes.Contains(content, []byte("BROKEN")):
			s.held[name] = "line 1: broken"
			return errors.Join(s.home.MkdirAll(filepath.Dir(name), 0o700), s.home.WriteFile(name, content, 0o600))
		case content == nil:
			delete(s.accepted, name)
		default:
			s.accepted[name] = content
		}
	}
	return nil
}

func (s *fakeSource) Snapshot() *Snapshot {
	s.mu.Lock()
	defer s.mu.Unlock()
	files := maps.Clone(s.accepted)
	snapshot := &Snapshot{Held: maps.Clone(s.held), Edited: s.home.ReadFile}
	snapshot.Open = func(_ context.Context, e manifest.Entry) (io.ReadCloser, error) {
		return io.NopCloser(bytes.NewReader(files[e.Path])), nil
	}
	snapshot.Files = manifestOf(files)
	return snapshot
}

type fixture struct {
	*testing.T
	*History
	source  *fakeSource
	entries int
	bytes   int64
}

const ruleA, ruleB = "etc/rules/a.xml", "etc/rules/b.xml"

func newFixture(t *testing.T) *fixture {
	f := &fixture{T: t, entries: 100, bytes: 1 << 20, source: &fakeSource{accepted: map[string][]byte{ruleA: []byte("a0\n")}, held: map[string]string{}}}
	f.start(t.TempDir(), nil)
	return f
}

// start replaces the History, as a restart or a failover does.
func (f *fixture) start(dir string, lease ledger.Lease) {
	home, err := confine.Open(dir)
	check.Must(f, err)
	f.Cleanup(func() { _ = home.Close() })
	check.Must(f, home.MkdirAll(layout.DatabaseDir, 0o700))
	f.source.home = home
	f.History = New(Config{
		Home: home, Tables: ledgertest.Master(home, lease), Sources: map[string]Source{FilesSource: f.source}, Health: status.NewBoard(), Log: check.NewLog().Logger(),
		Limits: func() (int, int64) { return f.entries, f.bytes },
	})
	f.must(Request{Op: OpList})
}

func (f *fixture) ask(r Request) (report Report, _ error) {
	request, _ := json.Marshal(r)
	answer, err := operator.Handle(Command, f.Handle)(f.Context(), request)
	if err != nil {
		return report, err
	}
	return report, json.Unmarshal(answer, &report)
}

func (f *fixture) must(r Request) Report {
	f.Helper()
	report, err := f.ask(r)
	check.Must(f, err)
	return report
}

func (f *fixture) refuses(r Request, want string) {
	f.Helper()
	if _, err := f.ask(r); err == nil || !strings.Contains(err.Error(), want) {
		f.Fatalf("%+v: error %v, want %q", r, err, want)
	}
}

// put changes a file without telling the history. An empty content deletes it.
func (f *fixture) put(name, content string) {
	edits := Edits{name: nil}
	if content != "" {
		edits[name] = []byte(content)
	}
	check.Must(f, f.source.Install(f.Context(), edits))
}

func (f *fixture) edit(name, content string) {
	f.put(name, content)
	f.must(Request{Op: OpList})
}

// wantList compares the entries, the oldest first.
func (f *fixture) wantList(want ...string) {
	f.Helper()
	var got []string
	for _, e := range slices.Backward(f.must(Request{Op: OpList}).Entries) {
		line := fmt.Sprint(e.Number, " ", e.By.Kind, e.By.User, e.By.Account)
		for _, file := range e.Files {
			line += " " + file.Action + " " + filepath.Base(file.Path)
		}
		got = append(got, line)
	}
	if !slices.Equal(got, want) {
		f.Fatalf("history %q, want %q", got, want)
	}
}

func (f *fixture) wantFiles(a, b string) {
	f.Helper()
	if got := f.source.accepted; string(got[ruleA]) != a || string(got[ruleB]) != b {
		f.Fatalf("files %q, want %q and %q", got, a, b)
	}
}

func TestHistory_NamesAuthors(t *testing.T) {
	f := newFixture(t)
	done := f.Writing(":alice")
	f.put(ruleA, "a1\n")
	f.put(ruleB, "b1\n") // an edit during the request
	var early sync.WaitGroup
	early.Go(func() { _, _ = f.ask(Request{Op: OpList}) }) // may notice the files before the request has named them
	if entry := done(t.Context(), []string{ruleA}); entry != 2 {
		t.Errorf("the write has the entry %d", entry)
	}
	early.Wait()
	f.Writing(":bob")(t.Context(), []string{ruleA}) // changes nothing, so it doesn't explain the next edit
	f.edit(ruleA, "a2\n")
	f.must(Request{Op: OpWriting, ID: "x", Account: ":root"})
	f.put(ruleB, "")
	f.must(Request{Op: OpWrote, ID: "x", Paths: []string{"etc/rules"}})
	f.put(ruleA, "a3\n")
	f.start(f.cfg.Home.Name(), nil)
	f.wantList("1 start", "2 api:alice changed a.xml", "3 edit added b.xml", "4 edit changed a.xml", "5 command:root deleted b.xml", "6 offline changed a.xml")
}

func TestMirror_HoldsAnEmptiedFileOfSettings(t *testing.T) {
	f := newFixture(t)
	f.edit(layout.Settings, "refuse_shared_key: true\n")
	for _, text := range []string{"", " \n", "\x00"} {
		if err := f.Mirror(t.Context(), FilesSource, Edits{layout.Settings: []byte(text)}); err == nil || !strings.Contains(err.Error(), "was emptied") {
			t.Errorf("%q gives %v", text, err)
		}
	}
	check.Must(t, f.Mirror(t.Context(), FilesSource, Edits{layout.Settings: []byte("# All defaults.\n")}))
}

func TestAuthors_AreBounded(t *testing.T) {
	var a authors
	for range maxWrites + 10 {
		a.begin(write{})
	}
	if len(a.writes) != maxWrites {
		t.Errorf("%d writes are remembered", len(a.writes))
	}
}

func TestHistory_SurvivesElectionAndFailover(t *testing.T) {
	f, l := newFixture(t), new(ledgertest.Ledger)
	f.edit(ruleA, "a1\n")
	f.start(f.cfg.Home.Name(), l.Elect())
	f.edit(ruleB, "b1\n")
	f.start(t.TempDir(), l.Elect())
	f.must(Request{Op: OpRollback, Numbers: []int{1}})
	f.wantFiles("a0\n", "")
	f.wantList("1 start", "2 edit changed a.xml", "3 edit added b.xml", "4 rollback changed a.xml deleted b.xml")

	f.start(f.cfg.Home.Name(), nil) // the election ends, and the ledger's copies with it
	f.refuses(Request{Op: OpRollback}, "is gone")
	f.edit(ruleA, "a2\n")
	f.must(Request{Op: OpRollback})
	f.wantFiles("a0\n", "")
}

// The first elected master moves the versions into the ledger. It deletes none while it can't read them all.
func TestOpenStore_KeepsVersionsThatItCannotRead(t *testing.T) {
	f := newFixture(t)
	f.edit(ruleA, "a1\n")
	home := f.cfg.Home
	check.Must(t, home.MkdirAll(localPath(digest(manifest.DigestOf([]byte("unreadable")))), 0o750))
	_, err := openStore(t.Context(), home, ledgertest.Master(home, new(ledgertest.Ledger).Elect()))
	_, gone := home.Stat(layout.HistoryDir)
	if err == nil || gone != nil {
		t.Errorf("got the error %v, and %v for the directory", err, gone)
	}
}

func TestRollback(t *testing.T) {
	f := newFixture(t)
	f.refuses(Request{Op: OpRollback}, "no change yet")
	f.edit(ruleB, "b1\n")
	f.edit(ruleA, "a1\n")
	f.edit(ruleB, "")
	f.refuses(Request{Op: OpRollback, Numbers: []int{5}}, "goes up to 4")

	f.source.refuse = errors.New("rule 7 is missing")
	f.refuses(Request{Op: OpRollback}, "rule 7 is missing")
	f.source.refuse = nil
	plan := f.must(Request{Op: OpPlan})
	f.wantFiles("a1\n", "")
	f.must(Request{Op: OpRollback, ID: plan.Plan})
	f.wantFiles("a1\n", "b1\n")
	f.refuses(Request{Op: OpRollback, ID: plan.Plan}, "changed since the question")
	f.must(Request{Op: OpRollback, Paths: []string{ruleA}})
	f.wantFiles("a0\n", "b1\n")

	for i := range 25 {
		check.Must(t, f.cfg.Home.MkdirAll(fmt.Sprint(savedPrefix, 1000+i), 0o700))
	}
	f.edit(ruleA, "BROKEN\n")
	if diff := f.must(Request{Op: OpDiff}).Diff; !strings.HasSuffix(diff, "\n-a0\n+BROKEN\n") {
		t.Errorf("diff of the held edit:\n%s", diff)
	}
	f.must(Request{Op: OpRollback})
	f.wantFiles("a0\n", "b1\n")
	saved, _ := fs.Glob(f.cfg.Home.FS(), savedPrefix+"*/"+ruleA)
	if len(saved) != 1 || len(f.source.held) > 0 {
		t.Fatalf("saved %q, held %q", saved, f.source.held)
	}
	if all, _ := fs.Glob(f.cfg.Home.FS(), savedPrefix+"*"); len(all) != 20 {
		t.Errorf("%d directories of saved edits are kept", len(all))
	}
	if got := f.must(Request{Op: OpList, Limit: 1}); got.Entries[0].Number != 7 || got.Entries[0].By.Kind != ByRollback || got.Older != 6 {
		t.Errorf("%+v", got)
	}
}

func TestRollback_NamesTheWayOutIfOneHalfNeedsTheOther(t *testing.T) {
	f := newFixture(t)
	shipped := &fakeSource{home: f.source.home, accepted: map[string][]byte{"ruleset/a.xml": []byte("old")}, refuse: errors.New("no such parent")}
	f.cfg.Sources[SettingsSource] = shipped
	f.must(Request{Op: OpList})
	shipped.accepted["ruleset/a.xml"] = []byte("new")
	f.edit(ruleB, "b1\n")
	f.refuses(Request{Op: OpRollback, Numbers: []int{1}}, "no such parent. "+twoStepAdvice)
	f.must(Request{Op: OpRollback, Numbers: []int{1}, Paths: []string{"etc/rules"}})
	f.wantFiles("a0\n", "")
}

func TestHistory_IsBounded(t *testing.T) {
	f := newFixture(t)
	f.entries = 2
	for i := range 4 {
		f.edit(ruleA, fmt.Sprintln("a", i))
	}
	f.wantList("4 edit changed a.xml", "5 edit changed a.xml")
	f.refuses(Request{Op: OpDiff, Numbers: []int{3}}, "the oldest entry is 4")
	f.must(Request{Op: OpRollback, Numbers: []int{3}})
	f.wantFiles("a 1\n", "")

	f.entries, f.bytes = 100, 100_000
	for i := range 12 {
		f.edit(ruleB, strings.Repeat(fmt.Sprintf("%10d", i), 1200))
	}
	copies, _ := os.ReadDir(filepath.Join(f.cfg.Home.Name(), layout.HistoryDir))
	if r := f.must(Request{Op: OpList}); len(r.Entries) != 7 || r.Dropped != 11 || len(copies) != 9 {
		t.Errorf("%d entries, %d dropped, %d copies", len(r.Entries), r.Dropped, len(copies))
	}
	f.edit(ruleB, strings.Repeat("x", 13_000))
	f.edit(ruleB, "small")
	f.refuses(Request{Op: OpRollback}, "13000 bytes was too large to keep")
	if diff := f.must(Request{Op: OpDiff}).Diff; !strings.Contains(diff, "b.xml changed (not shown: a version of 13000 bytes") {
		t.Error(diff)
	}
}

func revisionOf(source, path, old, new string) []revision {
	some := version{Digest: digest{1}}
	return []revision{{change: change{file{source, path}, some, some}, old: []byte(old), new: []byte(new)}}
}

func TestUnified(t *testing.T) {
	for _, c := range []struct{ source, path, old, new, want string }{
		{SettingsSource, config.ConfPath, "<a>\n<api_key>SECRET-1</api_key>\n", "<a>\n<api_key>SECRET-2</api_key>\n",
			"@@ -1,2 +1,2 @@\n <a>\n-<api_key>***</api_key>\n+<api_key>***</api_key>\n"},
		{SettingsSource, config.ConfPath, "<body>\nSECRET\nSECRET-1\n</body>\nx\n", "<body>\nSECRET\nSECRET-2\n</body>\ny\n", " ***\n-***\n+***\n </body>\n-x\n+y\n"},
		{SettingsSource, config.ConfPath, "<password>SECRET-1</password>\n", "<pasword>SECRET-1</pasword>\n", "+<pasword>***</pasword>\n"},
		{SettingsSource, config.ConfPath, "", "<key>SECRET_8901234567890123456789012</key>\n", "+<key>***</key>\n"},
		{SettingsSource, layout.Settings, "hosts: https://u:SECRET@h/\n", "hosts: https://u:SECRET2@h/\n", "+hosts: https://u:***@h/\n"},
		{SettingsSource, config.ConfPath, "", "<hookurl>https://hooks.slack.com/services/SECRET</hookurl>\n", "+<hookurl>***</hookurl>\n"},
		{SettingsSource, config.ConfPath, "", "<integration>\n<to>SECRET</to>\n<level>3</level>\n", "+<to>***</to>\n+<level>3</level>\n"},
		{SettingsSource, layout.Settings, "", "# Note: x\nmail:\n  login: SECRET\n  #pw: SECRET\n  pw:\n    SECRET\n  tls: auto\nindexer: {alerts: true, pw: SECRET}\n",
			"+# Note: x\n+mail:\n+  login: ***\n+  #pw: ***\n+  pw:\n+***\n+  tls: auto\n+indexer: {alerts: true, pw: ***\n"},
		{SettingsSource, layout.EnrolPassword, "SECRET", "SECRET2", "etc/authd.pass changed (not shown: it holds a secret)\n"},
		{SettingsSource, layout.Overrides, "", "SECRET", "etc/overrides.yaml changed (not shown: it holds a secret)\n"},
		{SettingsSource, "etc/mail", "SECRET", "SECRET2", "it holds a secret)\n"},
		{FilesSource, "etc/shared/g/tls", "", "-----BEGIN PRIVATE KEY-----\nSECRET\n", "it holds a secret)\n"},
		{FilesSource, "etc/shared/g/agent.conf", "", "<command>curl -u a:SECRET h</command>\n", "+<command>curl -u a:*** h</command>\n"},
		{FilesSource, ruleA, "", "<options>no_log</options>\n", "+<options>no_log</options>\n"},
		{FilesSource, ruleA, "a\n", "\x1b[2J\r\u202e\xff\t\"é\n", "-a\n+\\x1b[2J\\r\\u202e\\xff\t\"é\n"},
		{FilesSource, ruleA, "a\x00", "b", "it is binary)\n"},
	} {
		got := unifiedDiff(revisionOf(c.source, c.path, c.old, c.new))
		if !strings.HasSuffix(got, c.want) || strings.Contains(got, "SECRET") {
			t.Errorf("%q to %q:\n%s\nwant the ending\n%s", c.old, c.new, got, c.want)
		}
	}
}

func FuzzUnified(f *testing.F) {
	f.Add("<password>\na\n</password>", "<password>b\x1b")
	f.Fuzz(func(t *testing.T, old, new string) {
		got := unifiedDiff(revisionOf(SettingsSource, config.ConfPath, old, new))
		if strings.ContainsFunc(got, func(r rune) bool { return unicode.IsControl(r) && r != '\n' && r != '\t' }) {
			t.Errorf("control characters in %q", got)
		}
	})
}

func TestGroupChanges(t *testing.T) {
	now := &Snapshot{Files: manifestOf(Edits{
		"etc/shared/default/agent.conf": nil, "etc/shared/new/agent.conf": nil, "etc/shared/web/agent.conf": nil, "etc/shared/web/extra": nil,
	})}
	restored, removed := groupChanges(now, Edits{
		"etc/shared/default/agent.conf": nil, "etc/shared/new/agent.conf": nil, "etc/shared/web/extra": nil, "etc/shared/old/agent.conf": {},
	})
	if !slices.Equal(restored, []string{"old"}) || !slices.Equal(removed, []string{"new"}) {
		t.Errorf("restored %q, removed %q", restored, removed)
	}
}

func TestOfflineWrites_NameTheAccount(t *testing.T) {
	f := newFixture(t)
	w := offlineWrites{Files: map[string]int64{"gone": 0}, Accounts: map[string]string{"gone": "root"}}
	for name, want := range map[string]Author{"gone/a": {Kind: ByCommand, Account: "root"}, "other/a": {Kind: ByOffline}} {
		if got := w.authorOf(f.cfg.Home, name); got != want {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
	}
}

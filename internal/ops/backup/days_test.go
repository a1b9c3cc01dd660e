package backup

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"testudo/internal/analysis/daily"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

const january = "logs/alerts/2026/Jan/ossec-alerts-"

// month maps the ends of names, such as "01.json.gz", to contents.
type month map[string]string

// records returns a record for each letter. A "0" is a record that is overwritten with zeros.
func records(letters string) string {
	var text strings.Builder
	for _, letter := range letters {
		fmt.Fprintf(&text, "{\"n\":\"%c\"}\n", letter)
	}
	return strings.ReplaceAll(text.String(), "{\"n\":\"0\"}\n", strings.Repeat("\x00", 10))
}

func (m month) home(t testing.TB) string {
	dir := fill(t, t.TempDir(), "etc/ossec.conf", "conf")
	for name, text := range m {
		fill(t, dir, january+name, text)
	}
	return dir
}

func (m month) archive(t testing.TB) []byte {
	archive, _, err := write(t, m.home(t))
	check.Must(t, err)
	return archive
}

// readMonth returns all files of the month's directory, decompressed.
func readMonth(t *testing.T, dir string) month {
	m := month{}
	names, _ := filepath.Glob(filepath.Join(dir, filepath.Dir(january), "*"))
	for _, name := range names {
		text, err := os.ReadFile(name)
		check.Must(t, err)
		if plain, err := gzip.NewReader(bytes.NewReader(text)); err == nil && strings.HasSuffix(name, ".gz") {
			text, err = io.ReadAll(plain)
			check.Must(t, err)
		}
		m[strings.TrimPrefix(name, filepath.Join(dir, january))] = string(text)
	}
	return m
}

func (m month) expectIn(t *testing.T, dir string) {
	t.Helper()
	if got := readMonth(t, dir); !maps.Equal(got, m) {
		t.Errorf("got %q, want %q", got, m)
	}
}

func TestRestore_MergesDays(t *testing.T) {
	const first, second, third = "01.json", "01-001.json", "01-002.json"
	r := records
	text := func(id string) string { return "** Alert " + id + "\nRule: 1\n\nthe same log\n\n" }
	for name, c := range map[string]struct{ home, backup, want month }{
		"grown":            {month{first: r("abc")}, month{first: r("ab") + "{"}, month{first: r("abc")}},
		"compressed since": {month{first + ".gz": zip(r("abc"))}, month{first: r("ab")}, month{first + ".gz": r("abc")}},
		"unpacked since":   {month{first: r("ab")}, month{first + ".gz": zip(r("ab"))}, month{first: r("ab")}},
		"empty":            {month{first: ""}, month{first: r("ab")}, month{first: r("ab")}},
		"cut":              {month{first: r("a") + "{"}, month{first + ".gz": zip(r("abc"))}, month{first: r("abc")}},
		"cut and grown":    {month{first: r("ax")}, month{first: r("abc") + "{"}, month{first: r("ax"), second: r("bc")}},
		"equal lines":      {month{first: r("ax")}, month{first: r("aaa")}, month{first: r("ax"), second: r("aa")}},
		"other parts": {
			month{first: r("x")}, month{first + ".gz": zip(r("ab")), second: r("bc")},
			month{first: r("x"), second + ".gz": r("ab"), third: r("bc")},
		},
		"both forms":     {month{first: r("x")}, month{first: r("ab"), first + ".gz": zip(r("ab"))}, month{first: r("x"), second: r("ab")}},
		"zeros":          {month{first: r("a0cd")}, month{first: r("ab")}, month{first: r("abcd")}},
		"later zeros":    {month{first: r("0bc0e")}, month{first: r("ab")}, month{first: r("abc0e")}},
		"archived zeros": {month{first: r("abcd")}, month{first: r("a0c")}, month{first: r("abcd")}},
		"other zeros":    {month{first: r("axyz")}, month{first: r("a0c")}, month{first: r("axyz"), second: r("0c")}},
		"broken gzip":    {month{first + ".gz": zip(r("abc"))[:25]}, month{first + ".gz": zip(r("abc"))}, month{first + ".gz": r("abc")}},
		"no gzip":        {month{first + ".gz": "rubbish"}, month{first + ".gz": zip(r("a"))}, month{first + ".gz": r("a")}},
		"broken backup":  {month{first + ".gz": zip(r("abc"))}, month{first + ".gz": zip(r("abc"))[:25]}, month{first + ".gz": r("abc")}},
		"set aside":      {month{first: r("x"), first + ".restored": r("a")}, month{first: r("ab")}, month{first: r("x"), second: r("ab")}},
		"archived aside": {month{}, month{first: r("x"), first + ".restored": r("a")}, month{first: r("x"), second: r("a")}},
		"text": {
			month{"01.log": text("1") + text("3")}, month{"01.log": text("1") + text("2")},
			month{"01.log": text("1") + text("3"), "01-001.log": text("2")},
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir, archive := c.home.home(t), c.backup.archive(t)
			restore(t, archive, Target{Dir: dir})
			c.want.expectIn(t, dir)
			if again := restore(t, archive, Target{Dir: dir}); again.Written+len(again.Merged)+len(again.Repaired) > 0 {
				t.Errorf("the second restore: %+v", again)
			}
			c.want.expectIn(t, dir)
		})
	}
}

// The analysis would continue in the linked file, which an added file may follow.
func TestRestore_RemovesTheLinkIfItAddsFiles(t *testing.T) {
	for archived, keepsLink := range map[string]bool{"a": true, "x": false} {
		dir := month{"01.json": records("ab")}.home(t)
		link := filepath.Join(dir, layout.AlertsJSON)
		check.Must(t, os.Link(filepath.Join(dir, january+"01.json"), link))
		restore(t, month{"01.json": records(archived)}.archive(t), Target{Dir: dir})
		if _, err := os.Stat(link); (err == nil) != keepsLink {
			t.Errorf("after a restore of %q, the link has the error %v", archived, err)
		}
	}
}

// The backup has only the morning of a day whose compressed file is ruined.
func TestRestore_PartialRepairStaysVisible(t *testing.T) {
	dir := month{"01.json.gz": "rubbish"}.home(t)
	r := restore(t, month{"01.json": records("a")}.archive(t), Target{Dir: dir})
	if got := readMonth(t, dir)["01.json.gz"]; !strings.HasPrefix(got, records("a")+"The rest") || len(r.Damaged) != 1 {
		t.Errorf("got %q and %+v", got, r)
	}
	expect(t, filepath.Join(dir, r.KeptIn), january+"01.json.gz", "rubbish")
}

// signed returns a month with a chain of checksum files.
func signed(days ...string) month {
	m := month{}
	previous := "none"
	for i, letters := range days {
		name := fmt.Sprintf("%02d.json", i+1)
		m[name] = records(letters)
		m[name+".sum"] = fmt.Sprintf("Current checksum:\nSHA256 (day) = %x\n\nChained checksum:\nSHA256 (%s%02d.json.sum) = %s\n\n",
			sha256.Sum256([]byte(m[name])), january, i, previous)
		previous = fmt.Sprintf("%x", sha256.Sum256([]byte(m[name+".sum"])))
	}
	return m
}

func (m month) with(name, text string) month {
	m[name] = text
	return m
}

func TestRestore_Checksums(t *testing.T) {
	for name, c := range map[string]struct {
		home, backup month
		problems     int
	}{
		"the home's chain":   {signed("x", "y", "z"), month{"01.json": records("a")}, 0},
		"the backup's chain": {month{"01.json": records("x")}, signed("a", "b", "c"), 0},
		"both chains":        {signed("x", "y"), signed("a", "b", "c"), 0},
		"an altered record":  {signed("abc", "d").with("01.json", records("aXc")), signed("abc"), 0},
		"a damaged checksum": {signed("a", "b").with("01.json.sum", "rubbish"), signed("a"), 0},
		"a forged record":    {signed("x", "y").with("01.json", records("xX")), signed("a"), 1},
		"a forged backup":    {signed("x", "y"), signed("a").with("01.json", records("aX")), 1},
	} {
		dir, archive := c.home.home(t), c.backup.archive(t)
		for range 2 {
			restore(t, archive, Target{Dir: dir})
			chains, err := daily.Verify(t.Context(), dir, time.Time{})
			check.Must(t, err)
			if len(chains[0].Problems) != c.problems {
				t.Errorf("%s: %q", name, chains[0].Problems)
			}
		}
	}
}

func TestRestore_KeepsTheOriginalOfAnAlteredDay(t *testing.T) {
	dir := signed("abc").home(t)
	r := restore(t, signed("abc").with("01.json", records("aXc")).archive(t), Target{Dir: dir})
	signed("abc").expectIn(t, dir)
	if len(r.Ignored) != 1 {
		t.Errorf("got %+v", r)
	}
}

// A directory in the place of an index stops the restore between two renames.
func TestRestore_InterruptedMerge(t *testing.T) {
	const index = "logs/alerts/.index/20260102-1.index"
	whole, dir, archive := signed("x", "y").home(t), signed("x", "y").home(t), signed("a", "b").archive(t)
	restore(t, archive, Target{Dir: whole})
	fill(t, dir, index+"/obstacle", "x")
	c, err := Verify(t.Context(), bytes.NewReader(archive))
	check.Must(t, err)
	if _, err := c.Restore(t.Context(), bytes.NewReader(archive), Target{Dir: dir}); err == nil || CheckFinished(dir) == nil {
		t.Fatalf("got %v", err)
	}
	check.Must(t, os.RemoveAll(filepath.Join(dir, index)))
	restore(t, archive, Target{Dir: dir})
	readMonth(t, whole).expectIn(t, dir)
}

func TestMergeSetAside(t *testing.T) {
	dir := month{"01.json": records("x"), "01.json.gz.restored": zip(records("ab"))}.home(t)
	_, err := MergeSetAside(t.Context(), dir)
	check.Must(t, err)
	month{"01.json": records("x"), "01-001.json.gz": records("ab")}.expectIn(t, dir)
}

func TestRestore_TooLittleSpace(t *testing.T) {
	need.Mount.Require(t)
	dir := fill(t, t.TempDir(), "etc/ossec.conf", "new", "logs/hidden", "")
	check.Must(t, unix.Mount("none", dir+"/logs", "tmpfs", 0, "size=5m"))
	defer unix.Unmount(dir+"/logs", unix.MNT_DETACH)
	archive := month{"01.json": strings.Repeat(records("a"), 200_000)}.archive(t)
	c, err := Verify(t.Context(), bytes.NewReader(archive))
	check.Must(t, err)
	_, _, early := c.Preview(Target{Dir: dir})
	_, late := c.Restore(t.Context(), bytes.NewReader(archive), Target{Dir: dir})
	if got := fmt.Sprint(early, late); strings.Count(got, "disk of "+dir+"/logs") != 2 {
		t.Errorf("got %s", got)
	}
	check.Must(t, CheckFinished(dir))
	expect(t, dir, "etc/ossec.conf", "new", january+"01.json", "")
}

func TestRestore_DaysLeaveTheReserve(t *testing.T) {
	need.Mount.Require(t)
	dir := t.TempDir()
	check.Must(t, unix.Mount("none", dir, "tmpfs", 0, "size=48m"))
	defer unix.Unmount(dir, unix.MNT_DETACH)
	fill(t, dir, "tmp/filler", strings.Repeat("x", 43<<20))
	for isRefused, days := range map[bool]month{true: {"01.json": records("a")}, false: {}} {
		c, err := Verify(t.Context(), bytes.NewReader(days.archive(t)))
		check.Must(t, err)
		if _, _, err := c.Preview(Target{Dir: dir}); isRefused != (err != nil) {
			t.Errorf("with %d days: %v", len(days), err)
		}
	}
}

func TestBackupsInTheHome(t *testing.T) {
	earlier := string(month{}.archive(t))
	backups := []string{
		"etc/monday", earlier, "logs/a/b.bak", earlier, "var/raft", "backup.json\x00", "mine/db.gz", zip("SQLite format 3\x00"),
		"mine/testudo-m-20260101-120000.tar.gz.gpg", "x", "mine/unpacked/" + sumsName, "x", "queue/db/a.db-wal.before-restore", "x",
	}
	dir := fill(t, month{}.home(t), append(backups, "mine/notes.tar.gz", zip("notes"))...)
	archive, _, err := write(t, dir)
	check.Must(t, err)
	if r := restore(t, archive, Target{Dir: t.TempDir()}); r.Written != 2 {
		t.Errorf("the archive has %d files, want ossec.conf and the notes", r.Written)
	}
	restore(t, archive, Target{Dir: dir})
	expect(t, dir, backups...)
}

// FuzzMerge checks that a merge keeps each whole line of both sides.
func FuzzMerge(f *testing.F) {
	f.Add("** Alert 1\na\n\n** Alert 2\n", "** Alert 1\na\n\n2026 Jan 01 00:00:00 b\nc\n")
	f.Fuzz(func(t *testing.T, own, archived string) {
		own = strings.ReplaceAll(own, "\x00", "") + "\n"
		archived += "\n"
		dir := month{"01.log": own}.home(t)
		restore(t, month{"01.log": archived}.archive(t), Target{Dir: dir})
		got := readMonth(t, dir)
		for line := range strings.Lines(own + archived) {
			isWhole := !strings.Contains(line, "\x00")
			if isWhole && !strings.Contains(got["01.log"]+got["01-001.log"], line) {
				t.Errorf("%q is lost", line)
			}
		}
	})
}

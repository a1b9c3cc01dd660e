package alertindex

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/analysis/dayfile"
	"testudo/internal/analysis/event"
	"testudo/internal/platform/blockgzip"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
)

// drafter renders alerts as a worker does.
type drafter struct {
	*alert.Renderer
	draft   Draft
	outline alert.Outline
	text    []byte
}

func newDrafter() *drafter {
	odd := time.FixedZone("odd", -3*3600-7)
	return &drafter{Renderer: alert.New(alert.Options{
		Manager: "manager-1",
		Cluster: &alert.Cluster{Name: "prod", Node: "n.1"},
		Zone:    odd,
	})}
}

func (d *drafter) add(e *event.Event, v *event.Verdict, labels *alert.Labels, form alert.Form) {
	d.text, _ = d.AppendOutlined(d.text, e, v, labels, form, &d.outline)
	d.text = append(d.text, '\n')
	d.draft.Add(d.text, &d.outline)
}

var loginRule = &event.Rule{ID: 5760, Level: 5, Description: "sshd: authentication failed.", Groups: "syslog,sshd,pci_dss_10.2.4,"}

// batch renders numbered alerts, whose logs end with padding.
func (d *drafter) batch(first, count int, padding string) {
	d.text = d.text[:0]
	d.draft.Reset()
	for n := first; n < first+count; n++ {
		e := event.Event{
			AgentID:  fmt.Sprintf("%03d", n%7),
			Location: "(web) any->auth.log",
			Hostname: fmt.Sprint("web-", n%7),
			Received: time.UnixMilli(1.8e12 + int64(n)),
			Full:     fmt.Sprintf("Failed password for user%d from 10.0.%d.7 port 22%s", n, n%256, padding),
		}
		e.Static.Set(event.SrcIP, fmt.Sprintf("10.0.%d.7", n%256))
		e.Static.Set(event.DstUser, fmt.Sprint("user", n))
		d.add(&e, &event.Verdict{Rule: loginRule, Description: loginRule.Description, Fired: n}, nil, alert.Alert)
	}
}

// noted returns a text of three blocks and a bit, of which the Indexer has notes, except for one batch.
func (f *fixture) noted(lostBatch int) (text []byte) {
	d := newDrafter()
	notes := f.indexer.NoteOpened(dayfile.AlertsJSON, today)
	for batch := 0; len(text) < 3*blockgzip.BlockSize+100_000; batch++ {
		d.batch(7*batch, 7, strings.Repeat(" ", 20_000))
		if batch != lostBatch {
			notes.Add(&d.draft, int64(len(text)), d.text)
		}
		text = append(text, d.text...)
	}
	return text
}

// expectAsParsed compares the index of today's file with what parsing the file gives.
func (f *fixture) expectAsParsed(blocks int) {
	f.Helper()
	file, err := f.dir.Open(today)
	check.Must(f, err)
	defer file.Close()
	file.ReadIndex()
	if len(file.Blocks) != blocks {
		f.Fatalf("%d blocks are indexed, want %d", len(file.Blocks), blocks)
	}
	var indexed, parsed Reader
	stream := file.From(0, false)
	for _, got := range file.Blocks {
		want, err := stream.Next(&parsed)
		check.Must(f, err)
		table := parsed.buildWhole(&want)
		want.bodyAt, want.bodySize, want.bodySum = got.bodyAt, got.bodySize, got.bodySum
		if !indexed.readBody(file, &got) || got != want {
			f.Fatalf("got %+v, want %+v", got, want)
		}
		columns := parsed.body[:len(parsed.body)-len(table.filter)]
		if !bytes.HasPrefix(indexed.body, columns) || !indexed.block.MayHave(parsed.builder.words.members) {
			f.Errorf("the block at %d has other rows, or lacks words", got.Start)
		}
	}
}

func TestNotes_SpareReadingTheFile(t *testing.T) {
	f := newFixture(t)
	text := f.noted(-1)
	f.write(today, strings.NewReplacer("user3 ", "other ", "user80 ", "others ", "user130 ", "another ").Replace(string(text)))
	f.round()
	check.Must(t, os.WriteFile(f.file(today), text, 0o600))
	f.expectAsParsed(3)
}

func TestNotes_BlockWithAGapIsRead(t *testing.T) {
	f := newFixture(t)
	f.write(today, string(f.noted(10)))
	f.round()
	f.expectAsParsed(3)
}

func TestNotes_AreIgnoredIfAnotherProgramHasWritten(t *testing.T) {
	f := newFixture(t)
	f.write(today, record(1)+string(f.noted(-1)))
	f.round()
	f.expectAsParsed(3)
}

func TestNotes_AreBounded(t *testing.T) {
	d := newDrafter()
	notes := new(Notes)
	d.batch(0, 1, "")
	d.draft.words = make([]uint64, maxNotes/8/4)
	for i := range 6 {
		notes.Add(&d.draft, int64(i*len(d.text)), d.text)
	}
	if len(notes.pieces) != 3 || notes.bytes > maxNotes {
		t.Errorf("%d pieces take %d bytes", len(notes.pieces), notes.bytes)
	}
}

func TestPacking_SparesInflatingTheFile(t *testing.T) {
	f := newFixture(t)
	texts := []string{blocks(0, 1), record(2)}
	f.write(today, strings.Join(texts, ""))
	f.round()
	var (
		packed  bytes.Buffer
		packing Packing
	)
	out := blockgzip.NewWriter(&packed)
	for _, text := range texts {
		at, err := out.Add([]byte(text), new(blockgzip.Deflater).Block([]byte(text)))
		check.Must(t, err)
		packing.Add([]byte(text), at)
	}
	check.Must(t, out.Close())
	check.Must(t, os.Remove(f.file(today)))
	damaged := slices.Clone(packed.Bytes())
	clear(damaged[20:100])
	check.Must(t, os.WriteFile(f.file(today)+".gz", damaged, 0o600))
	f.indexer.NoteCompressed(dayfile.AlertsJSON, today, &packing)
	f.round()
	check.Must(t, os.WriteFile(f.file(today)+".gz", packed.Bytes(), 0o600))
	f.expectAsParsed(2)
}

func TestCache_ReadsOnlyNewRecords(t *testing.T) {
	f := newFixture(t)
	f.write(today, blocks(0, 2))
	check.Must(t, os.Link(f.file(today), filepath.Join(f.dir.Home, "alerts.json")))
	var cache Cache
	expectOldest := func(want ...int64) {
		t.Helper()
		f.round()
		file, err := f.dir.Open(today)
		check.Must(t, err)
		defer file.Close()
		cache.ReadIndex(file)
		if !slices.EqualFunc(file.Blocks, want, func(e Extent, ms int64) bool { return e.Oldest%1000 == ms }) {
			t.Errorf("got %+v, want %v", file.Blocks, want)
		}
	}
	expectOldest(0, 2)
	for _, known := range cache.blocks {
		known[0].Oldest = 99
	}
	f.write(today, blocks(4, 1))
	expectOldest(99, 2, 4)
	check.Must(t, os.WriteFile(f.file(today), []byte(blocks(3, 3)), 0o600))
	expectOldest(3, 5, 7)
}

func TestIndexer_ReportsALastingLag(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		x := &newFixture(t).indexer
		x.Health, x.Metrics = status.NewBoard(), status.NewRegistry("")
		go func() { _ = x.Run(t.Context()) }()
		for _, step := range []struct {
			lag        int64
			conditions int
		}{{maxLag + 1, 0}, {maxLag + 1, 1}, {maxLag, 0}} {
			x.report.setLag(fileKey{}, step.lag)
			time.Sleep(maxLagTime - time.Minute)
			if got := x.Metrics.Gather(); len(x.Health.All()) != step.conditions || got[0].Value != float64(step.lag) {
				t.Errorf("got %v and %v, want %+v", x.Health.All(), got, step)
			}
		}
	})
}

type everywhere struct{}

func (everywhere) Locate(address string) *event.Place {
	return &event.Place{Address: address, Country: "PE", Region: "Cusco", Latitude: -13.4, Longitude: -71.8}
}

// FuzzDraft checks that the draft of any record has the row, words and values that parsing it gives.
func FuzzDraft(f *testing.F) {
	for flags := range uint8(32) {
		f.Add("Oct  1 12:00:00 web sshd: a long line from 192.0.2.1\r\nC:\\new\\users \"x\":1,\"y\":,\n",
			"(a) 10.0.0.1->c", "a.b", `[1.5,":x",{"k\"":"\u0041\u0001f"}]`, flags)
		f.Add("\x00\xffa\"\\\u2028b 日本", []string{"(s) u@h->", "192.0.2.9", "/var/log/x"}[flags%3],
			"sca.check.compliance.cis", ":1.2", flags)
		f.Add("{CIS: 1.1} extra_args", "x", "win", `[{"eventdata":{"user":"a\\b"}}]`, flags)
		f.Add("{CIS: 1.1}", "x", []string{"win", "user.id", "audit_name", "win.eventdata.user"}[flags>>2&3], `[{"eventdata":{"user":"a"}}]`, flags)
		f.Add("", "x", "audit.acct", "C\\\\\x01\xff\"", flags)
	}
	f.Fuzz(func(t *testing.T, full, location, name, value string, flags uint8) {
		own := func(field string) string { return value + " " + field + "word" }
		e := event.Event{
			AgentID:    []string{"000", "017"}[flags&1],
			Kind:       []byte{'2', event.KindFIM}[flags>>1&1],
			IsLate:     flags&4 != 0,
			Received:   time.UnixMilli(1.8e12),
			Full:       full,
			Location:   location,
			Hostname:   own("host"),
			Program:    own("program"),
			HasProgram: flags&4 != 0,
			Decoder:    &event.Decoder{Name: own("decoder")},
			Dynamic:    []event.DynamicField{{Name: name, Value: value}, {Name: "other", Value: own("field")}},
		}
		e.Static.Set(event.SrcIP, "203.0.113.77")
		e.UseLocator(everywhere{})
		rule := &event.Rule{
			ID:     7,
			Level:  int(flags & 8),
			Groups: own("group") + ",rootcheck,cis_2",
			Mitre:  []event.Technique{{ID: own("technique")}},
			Sigma:  &event.SigmaRule{Author: full + " author"},
		}
		v := event.Verdict{
			Rule:        rule,
			Description: own("rule"),
			Fired:       4711,
			Earlier:     []string{own("earlier")},
			HasPrevious: true,
			Previous:    own("previous"),
		}
		d := newDrafter()
		d.add(&e, &v, alert.NewLabels([]alert.Label{{Key: name, Value: own("label")}}, false), alert.Form(flags>>4&1))
		var rec Record
		ok := rec.Read(new(alertquery.Walker), d.text, func(path, value []byte) {
			for _, word := range alertquery.AppendWords(nil, value) {
				if alertquery.IsSearched(string(path)) && !slices.Contains(d.draft.words, word) {
					t.Errorf("a word of %s is missing: %s", path, d.text)
				}
			}
		})
		r := d.draft.rows[0]
		isSameRule := int(r.rule) == rec.Rule && int(r.level) == rec.Level
		isSameAgent := r.agent == rec.Agent && bytes.Equal(d.draft.names, rec.Name)
		isEqual := ok && r.time == rec.Time && isSameRule && isSameAgent
		if !isEqual && !d.draft.isUnusable {
			t.Errorf("got %+v of %q for %s", r, d.draft.names, d.text)
		}
		var built Reader
		built.builder.reset(true)
		built.builder.addRecord(&rec, built.builder.tagsOf(r.tags), 0)
		built.builder.addLists(d.draft.values[:r.addressEnd], d.draft.values[r.addressEnd:r.accountEnd], d.draft.values[r.accountEnd:r.hostEnd])
		expectValuesOf(t, built.finishBlock(new(Extent), len(d.text)), 0, d.text)
	})
}

func TestDraft_LeavesOutKeysAndUnsearchedValues(t *testing.T) {
	d := newDrafter()
	d.batch(4711, 1, "")
	for _, word := range alertquery.AppendWords(nil, []byte("mail cluster location description 4711 2027 1800000004")) {
		if slices.Contains(d.draft.words, word) {
			t.Errorf("the draft of %s has a word too many", d.text)
		}
	}
}

// BenchmarkDraft includes the rendering; compare BenchmarkBuild.
func BenchmarkDraft(b *testing.B) {
	const alerts = 100
	d := newDrafter()
	for b.Loop() {
		d.batch(0, alerts, "")
	}
	b.ReportMetric(float64(b.Elapsed())/float64(b.N*alerts), "ns/alert")
}

func TestIndexer_KeepsTheLagOfAGrowingFileWhileItPauses(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2))
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t)
		f.write(today, blocks(0, 3))
		file, err := f.dir.Open(today)
		check.Must(t, err)
		defer file.Close()
		out, err := file.openIndex()
		check.Must(t, err)
		defer out.Close()
		var lag int64
		w := writer{file: file, out: out, isGrowing: true, began: time.Now(), progress: func(left int64) {
			lag = left
			time.Sleep(2 * stepTime)
		}}
		if err := w.writePlain(t.Context(), nil); !errors.Is(err, errPaused) || lag != int64(len(blocks(2, 2))) {
			t.Errorf("got %v with a lag of %d", err, lag)
		}
		f.round()
		f.expect(today, "[0 1] [2 3] [4 5]")
	})
}

package alertindex

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/analysis/dayfile"
	"testudo/internal/platform/blockgzip"
	"testudo/internal/platform/status"
	"testudo/internal/platform/throttle"
	"testudo/internal/testkit/check"
)

func record(n int) string {
	return fmt.Sprintf(`{"timestamp":"2026-05-14T10:%02d:%02d.%03d+0000","rule":{"level":5,"description":"sshd: authentication failed.","id":"%d","firedtimes":%d,`+
		`"mail":false,"groups":["syslog","sshd","authentication_failed"],"gdpr":["IV_35.7.d","IV_32.2"],"nist_800_53":["AU.14","AC.7"],"pci_dss":["10.2.4","10.2.5"]},`+
		`"agent":{"id":"%03d","name":"web-%[6]d"},"manager":{"name":"m"},"id":"1778752800.%[5]d",`+
		`"full_log":"May 14 10:00:00 web sshd[%[5]d]: Failed password for user%[5]d from 10.%[7]d.%[8]d.7 port 22 ssh2",`+
		`"predecoder":{"program_name":"sshd","timestamp":"May 14 10:00:00","hostname":"web"},"decoder":{"parent":"sshd","name":"sshd"},`+
		`"data":{"srcip":"10.%[7]d.%[8]d.7","srcport":"22","dstuser":"user%[5]d"},"location":"/var/log/auth.log"}`+"\n",
		n/60_000%60, n/1000%60, n%1000, 5700+n%3, n, n%500, n/256%256, n%256)
}

// blocks returns records from the number first on that fill count blocks, with few lines each.
func blocks(first, count int) string {
	var text strings.Builder
	for n := first; n < first+2*count; n++ {
		text.WriteString(strings.Repeat(" ", blockgzip.BlockSize/2) + record(n))
	}
	return text.String()
}

type fixture struct {
	*testing.T
	dir     Dir
	indexer Indexer
}

var today = dayfile.ID{Day: dayfile.DayOf(time.Now())}

func newFixture(t *testing.T) *fixture {
	home := t.TempDir()
	return &fixture{t, Dir{Home: home}, Indexer{Home: home, Pacer: &throttle.Pacer{}, Log: slog.New(slog.DiscardHandler)}}
}

func (f *fixture) file(id dayfile.ID) string { return f.dir.path(f.dir.Name(id)) }

func (f *fixture) write(id dayfile.ID, text string) {
	check.Must(f, os.MkdirAll(filepath.Dir(f.file(id)), 0o750))
	out, err := os.OpenFile(f.file(id), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	check.Must(f, err)
	_, err = out.WriteString(text)
	check.Must(f, errors.Join(err, out.Close()))
}

func (f *fixture) round() {
	f.Helper()
	for {
		isDone, err := f.indexer.Round(f.Context())
		check.Must(f, err)
		if isDone {
			return
		}
	}
}

// expect reads a file as a search does. want has the milliseconds of each block's records, with
// a star for a block without an index.
func (f *fixture) expect(id dayfile.ID, want string) {
	f.Helper()
	file, err := f.dir.Open(id)
	check.Must(f, err)
	defer file.Close()
	file.ReadIndex()
	var (
		r       Reader
		got     []string
		offsets []int64
	)
	add := func(b *Block, e Extent, mark string) {
		var times []int64
		for row := range b.Rows() {
			times, offsets = append(times, b.Time(row)%1000), append(offsets, e.Start+int64(b.Offset(row)))
		}
		got = append(got, fmt.Sprint(times, mark))
	}
	for _, e := range file.Blocks {
		b, err := r.Load(file, e)
		check.Must(f, errors.Join(err, r.ReadText(file, &e)))
		add(b, e, "")
	}
	for rest := file.Rest(true); ; {
		e, err := rest.Next(&r)
		if errors.Is(err, io.EOF) {
			break
		}
		check.Must(f, err)
		add(r.Build(&e), e, "*")
	}
	lines := 0
	check.Must(f, r.Lines(f.Context(), file, offsets, func(_ int, line []byte) {
		if new(Record).Read(new(alertquery.Walker), line, nil) {
			lines++
		}
	}))
	if strings.Join(got, " ") != want || lines != len(offsets) {
		f.Errorf("got %s with %d readable lines, want %s", got, lines, want)
	}
}

func (f *fixture) indexes() []string {
	names, _ := filepath.Glob(filepath.Join(f.dir.Home, f.dir.String(), indexDir, "*"))
	return names
}

func TestIndex_FollowsAFileThroughItsLife(t *testing.T) {
	f := newFixture(t)
	f.write(today, blocks(0, 1)+record(2)+record(3)[:20])
	f.expect(today, "[0 1]* [2]*")
	f.round()
	f.expect(today, "[0 1] [2]*")
	f.write(today, record(3)[20:]+blocks(4, 1)+record(6))
	f.round()
	f.expect(today, "[0 1] [2 3 4 5] [6]*")

	f.write(dayfile.ID{Day: today.Day, Number: 1}, "") // rotated
	f.round()
	f.expect(today, "[0 1] [2 3 4 5] [6]")

	text, err := os.ReadFile(f.file(today))
	check.Must(t, err)
	packed, err := io.ReadAll(blockgzip.Compress(bytes.NewReader(text)))
	check.Must(t, errors.Join(err, os.WriteFile(f.file(today)+".gz", packed, 0o600), os.Remove(f.file(today))))
	f.expect(today, "[0 1]* [2 3 4 5]* [6]*")
	f.round()
	f.expect(today, "[0 1] [2 3 4 5] [6]")
	if names := f.indexes(); len(names) != 1 {
		t.Errorf("the indexes are %v", names)
	}

	check.Must(t, os.RemoveAll(filepath.Dir(f.indexes()[0])))
	f.round()
	f.expect(today, "[0 1] [2 3 4 5] [6]")

	check.Must(t, os.Remove(f.file(today)+".gz"))
	f.round()
	if len(f.indexes()) != 0 {
		t.Error("the index outlives its file")
	}
}

func TestIndex_IsNeverTrustedWhenItDoesNotFit(t *testing.T) {
	flip := func(path string, at int) {
		text, err := os.ReadFile(path)
		check.Must(t, err)
		text[(at+len(text))%len(text)]++
		check.Must(t, os.WriteFile(path, text, 0o600))
	}
	for name, c := range map[string]struct {
		damage func(f *fixture, index string)
		want   string
	}{
		"another version": {func(_ *fixture, index string) { flip(index, len(magic)-2) }, "[0 1]* [2 3]*"},
		"damaged record":  {func(_ *fixture, index string) { flip(index, len(magic)+20) }, "[0 1]* [2 3]*"},
		"damaged body":    {func(_ *fixture, index string) { flip(index, -1) }, "[0 1] [2 3]"},
		"torn record": {func(f *fixture, index string) {
			info, err := os.Stat(index)
			check.Must(f, errors.Join(err, os.Truncate(index, info.Size()-1)))
		}, "[0 1] [2 3]*"},
		"power cut": {func(f *fixture, _ string) {
			check.Must(f, os.Truncate(f.file(today), int64(len(blocks(0, 1)))))
			f.write(today, blocks(4, 1))
		}, "[0 1]* [4 5]*"},
		"replaced file": {func(f *fixture, _ string) {
			check.Must(f, os.Rename(f.file(today), f.file(today)+".old"))
			f.write(today, blocks(4, 1)+blocks(2, 1))
		}, "[4 5]* [2 3]*"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.write(today, blocks(0, 2))
			f.round()
			c.damage(f, f.indexes()[0])
			f.expect(today, c.want)
			f.round()
			f.expect(today, strings.ReplaceAll(c.want, "*", ""))
		})
	}
}

func TestIndex_TextThatWasEditedIsNoticed(t *testing.T) {
	f := newFixture(t)
	f.write(today, blocks(0, 2))
	f.round()
	check.Must(t, os.WriteFile(f.file(today), []byte(blocks(4, 1)+blocks(2, 1)), 0o600))
	file, err := f.dir.Open(today)
	check.Must(t, err)
	defer file.Close()
	file.ReadIndex()
	if !errors.Is(new(Reader).ReadText(file, &file.Blocks[0]), ErrChanged) {
		t.Error("the block is accepted")
	}
	f.expect(today, "[4 5]* [2 3]*")
}

func TestIndex_FilesCompressedAsAWhole(t *testing.T) {
	for want, text := range map[string]string{"[0 1] [2]": blocks(0, 1) + record(2), "[0 1]* [2 3]* [4 5]*": blocks(0, 3)} {
		f := newFixture(t)
		var packed bytes.Buffer
		z := gzip.NewWriter(&packed)
		_, err := z.Write([]byte(text))
		check.Must(t, errors.Join(err, z.Close()))
		f.write(today, packed.String())
		check.Must(t, os.Rename(f.file(today), f.file(today)+".gz"))
		f.round()
		f.expect(today, want)
	}
}

func TestIndexer_RaisesAConditionWhileItCannotWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t)
		f.write(today, blocks(0, 1))
		obstacle := filepath.Join(f.dir.Home, f.dir.String(), indexDir)
		check.Must(t, os.WriteFile(obstacle, nil, 0o600))
		f.indexer.Health = status.NewBoard()
		go func() { _ = f.indexer.Run(t.Context()) }()
		time.Sleep(time.Minute)
		f.expect(today, "[0 1]*")
		if len(f.indexer.Health.All()) != 1 {
			t.Error("no condition is raised")
		}
		check.Must(t, os.Remove(obstacle))
		time.Sleep(2 * time.Minute)
		f.expect(today, "[0 1]")
		if len(f.indexer.Health.All()) != 0 {
			t.Error("the condition stays")
		}
	})
}

func TestBlock_FilterIsRarelyWrong(t *testing.T) {
	var r Reader
	for n := range 1000 {
		r.text = append(r.text, record(n)...)
	}
	b, wrong := r.buildWhole(&Extent{}), 0
	has := func(text string) bool { return b.MayHave(alertquery.AppendWords(nil, []byte(text))) }
	for n := range 10_000 {
		if has(fmt.Sprint("absent", n)) || has(fmt.Sprintf("10.%d.%d.7", 4+n/250, n%250)) {
			wrong++
		}
	}
	if wrong > 50 || !has("USER999") || !has("10.3.231.7") {
		t.Errorf("the filter lacks a word, or has %d of 20,000 absent ones", wrong)
	}
}

func TestListing_Around(t *testing.T) {
	l := Listing{Files: []dayfile.ID{{Day: 20260101}, {Day: 20260301}, {Day: 20260509}, {Day: 20260514}, {Day: 20260514, Number: 1}, {Day: 20260601}, {Day: 20260602}, {Day: 20260603}}}
	day := time.Date(2026, 5, 14, 12, 0, 0, 0, time.UTC)
	got := l.Around(day, day.Add(time.Hour))
	slices.Reverse(got)
	if !slices.Equal(got, l.Files[1:7]) || len(l.Around(time.Time{}, time.Time{})) != len(l.Files) {
		t.Errorf("got %v", got)
	}
}

func TestListing_AroundCountsLocalDays(t *testing.T) {
	l := Listing{Files: []dayfile.ID{{Day: 20260515}, {Day: 20260516}, {Day: 20260517}, {Day: 20260518}}}
	morning := time.Date(2026, 5, 15, 6, 0, 0, 0, time.FixedZone("Tokyo", 9*3600)) // still the 14th in UTC
	if got := l.Around(morning, morning.Add(time.Hour)); len(got) != 3 {
		t.Errorf("got %v, want the day and the next two", got)
	}
}

// FuzzBuild checks that any text gives a table whose rows cover it, and that any body that
// passes parse has room for its columns.
func FuzzBuild(f *testing.F) {
	f.Add([]byte(record(1) + "\n\x00\n" + record(2)[:90] + record(3) + `{"timestamp":"0001-01-01T00:00:00Z","agentless":{"host":"h"}}`))
	f.Add([]byte(`{"timestamp":"2026-05-14T10:00:00Z","rule":{"groups":["a","a",""]},"data":{"user":[{"username":"a"},{"b":1},null]}}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		if b := new(Block); b.parse(text, 0) {
			b.MayHave([]uint64{1})
			b.Offset(b.Rows())
		}
		r, e := Reader{text: text}, Extent{}
		b := r.buildWhole(&e)
		for row := range b.Rows() {
			var rec Record
			if b.Kind(row) == Damaged {
				continue
			}
			rule, level := b.Rule(b.Kind(row))
			ok := rec.Read(new(alertquery.Walker), text[b.Offset(row):b.Offset(row+1)], nil)
			if source := b.Source(row); !ok || rec.Time != b.Time(row) || rec.Rule != rule || rec.Level != level || rec.Agent != b.Agent(source) || !bytes.Equal(rec.Name, b.Name(source)) {
				t.Errorf("row %d differs from its line %+v", row, rec)
			}
			expectValuesOf(t, b, row, text[b.Offset(row):b.Offset(row+1)])
		}
		if b.Offset(b.Rows()) != len(text) {
			t.Error("the rows end early")
		}
	})
}

func BenchmarkBuild(b *testing.B) {
	var r Reader
	for n := 0; len(r.text) < blockgzip.BlockSize; n++ {
		r.text = append(r.text, record(n)...)
	}
	for b.Loop() {
		r.buildWhole(&Extent{})
	}
	b.ReportMetric(float64(b.Elapsed())/float64(b.N*r.block.Rows()), "ns/alert")
	b.ReportMetric(float64(len(r.body))/float64(r.block.Rows()), "B/alert")
}

func TestIndex_FileInUseIsNotTheNewestAfterAWrongClock(t *testing.T) {
	f := newFixture(t)
	f.write(dayfile.ID{Day: 99990101}, record(9))
	f.write(today, "\n"+record(0)+" \r\n"+record(1)[:20]) // blank lines aren't damage
	check.Must(t, os.Link(f.file(today), filepath.Join(f.dir.Home, "alerts.json")))
	f.round()
	f.write(today, record(1)[20:])
	f.expect(today, "[0 1]*")
}

package decoder

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"

	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/pattern/match"
	"testudo/internal/testkit/recording"
)

// answer is a recorded reply of Wazuh's logtest socket to one event.
type answer struct {
	Session  string
	T        float64 // seconds since the previous answer
	Event    string
	Location string
	Output   *decoded
}

// decoded holds the parts of an alert that come from the decoders.
type decoded struct {
	Decoder, Data map[string]any
}

// literals assigns a number to each fixed string that a pattern requires, as the
// ruleset loader does.
type literals struct {
	texts   []string
	numbers map[string]int
}

func (l *literals) number(text string) int {
	if n, ok := l.numbers[text]; ok {
		return n
	}
	if l.numbers == nil {
		l.numbers = make(map[string]int)
	}
	l.numbers[text] = len(l.texts)
	l.texts = append(l.texts, text)
	return len(l.texts) - 1
}

// harness decodes events the way the engine does.
type harness struct {
	*Worker
	scanner     *match.Scanner
	found       match.Set
	accumulator *Accumulator
	event       event.Event
}

func newHarness(t testing.TB, files map[string]string) *harness {
	t.Helper()
	var l literals
	loader := NewLoader(Options{Literal: l.number})
	names := slices.SortedFunc(maps.Keys(files), func(a, b string) int { return cmp.Compare(path.Base(a), path.Base(b)) })
	for _, name := range names {
		if !loader.Read(name, []byte(files[name])) {
			t.Fatal(loader.Problems().Err())
		}
	}
	set := loader.Set()
	if set == nil {
		t.Fatal(loader.Problems().Err())
	}
	return &harness{Worker: set.Worker(), scanner: match.NewScanner(l.texts), accumulator: NewAccumulator(1000)}
}

func (b *harness) decode(t testing.TB, text, location string, received time.Time) *event.Event {
	t.Helper()
	if err := b.event.Parse("1:"+event.EscapeLocation(location)+":"+text, received, "vm"); err != nil {
		t.Fatal(err)
	}
	b.scanner.Scan(b.event.Log, &b.found)
	b.Decode(&b.event, &b.found)
	b.accumulator.Complete(&b.event)
	return &b.event
}

// shown returns the decoder and the fields of e as they appear in an alert.
func shown(t testing.TB, e *event.Event) (d decoded) {
	t.Helper()
	text, _ := alert.New(alert.Options{}).AppendJSON(nil, e, &event.Verdict{}, nil, alert.Logtest)
	if err := json.Unmarshal(text, &d); err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	return d
}

// orRounded accepts a number that stands in the log as it is, where Wazuh has rounded it to
// six decimals and cut it to 63 characters.
func orRounded(log string) gocmp.Option {
	isRounded := func(ours, wazuh string) bool {
		value, err := strconv.ParseFloat(ours, 64)
		return err == nil && strings.Contains(log, ours) && !strings.Contains(log, wazuh) && fmt.Sprintf("%.63s", fmt.Sprintf("%f", value)) == wazuh
	}
	return gocmp.Comparer(func(a, b string) bool { return a == b || isRounded(a, b) || isRounded(b, a) })
}

// replay decodes the events of a recorded session and compares the results with the
// recording.
func (b *harness) replay(t *testing.T, answers []answer) {
	t.Helper()
	now := time.Unix(1_800_000_000, 0)
	for _, a := range answers {
		now = now.Add(time.Duration(a.T * float64(time.Second)))
		if a.Output == nil {
			continue
		}
		got := shown(t, b.decode(t, a.Event, a.Location, now))
		if diff := gocmp.Diff(*a.Output, got, orRounded(a.Event)); diff != "" {
			t.Errorf("%s %.300s\n(-want +got):\n%s", a.Session, a.Event, diff)
		}
	}
}

func TestCustomRulesets(t *testing.T) {
	for _, file := range recording.Glob(t, "golden/analysis/custom/*.json") {
		t.Run(strings.TrimSuffix(path.Base(file), ".json"), func(t *testing.T) {
			var r struct {
				Files   map[string]string
				Answers []answer
			}
			if err := json.Unmarshal(recording.Read(t, file), &r); err != nil {
				t.Fatal(err)
			}
			maps.DeleteFunc(r.Files, func(name, _ string) bool { return !strings.Contains(name, "decoders/") })
			newHarness(t, r.Files).replay(t, r.Answers)
		})
	}
}

func TestRandomRulesets(t *testing.T) {
	for line := range bytes.Lines(recording.Read(t, "golden/analysis/custom/random.jsonl")) {
		var r struct {
			Name, Decoders string
			Answers        []struct {
				Event string
				decoded
			}
		}
		if err := json.Unmarshal(line, &r); err != nil {
			t.Fatal(err)
		}
		b := newHarness(t, map[string]string{"10-test.xml": r.Decoders})
		for _, a := range r.Answers {
			got := shown(t, b.decode(t, a.Event, "/x", time.Time{}))
			if diff := gocmp.Diff(a.decoded, got); diff != "" {
				t.Errorf("%s: %s\n(-want +got):\n%s", r.Name, a.Event, diff)
			}
		}
	}
}

// stock returns the decoder files of Wazuh's stock ruleset.
func stock(t testing.TB) map[string]string {
	t.Helper()
	files := make(map[string]string)
	for _, name := range recording.Glob(t, "data/ruleset/decoders/*.xml") {
		files[name] = string(recording.Read(t, name))
	}
	return files
}

func TestStockRuleset(t *testing.T) {
	files := stock(t)
	for _, name := range []string{"ruleset-stock.jsonl", "ruleset-win.jsonl"} {
		var session []answer
		for line := range bytes.Lines(recording.Read(t, "golden/analysis/"+name)) {
			var a answer
			if err := json.Unmarshal(line, &a); err != nil {
				t.Fatal(err)
			}
			session = append(session, a)
		}
		b := newHarness(t, files)
		for len(session) > 0 {
			end := 1
			for end < len(session) && session[end].Session == session[0].Session {
				end++
			}
			b.accumulator = NewAccumulator(1000)
			b.replay(t, session[:end])
			session = session[end:]
		}
	}
}

// TestLiterals checks that skipping patterns by means of the literal scanner doesn't
// change the result of decoding. It uses recorded events and prefixes of them.
func TestLiterals(t *testing.T) {
	b := newHarness(t, stock(t))
	all := newHarness(t, stock(t))
	for line := range bytes.Lines(recording.Read(t, "golden/analysis/ruleset-stock.jsonl")) {
		var a answer
		if err := json.Unmarshal(line, &a); err != nil {
			t.Fatal(err)
		}
		for part := 1; part <= 4; part++ {
			text := a.Event[:len(a.Event)*part/4]
			got := b.decode(t, text, "/x", time.Time{})
			if err := all.event.Parse("1:/x:"+text, time.Time{}, "vm"); err != nil {
				t.Fatal(err)
			}
			all.Decode(&all.event, nil)
			all.accumulator.Complete(&all.event)
			if diff := gocmp.Diff(shown(t, &all.event), shown(t, got)); diff != "" {
				t.Errorf("%s\n(-without +with literals):\n%s", text, diff)
			}
		}
	}
}

func TestLoadErrors(t *testing.T) {
	for line := range bytes.Lines(recording.Read(t, "golden/analysis/load-errors.jsonl")) {
		var r struct {
			Name, File, Text string
			Loaded           bool
			Messages         []string
		}
		if err := json.Unmarshal(line, &r); err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(r.File, "decoders/") || r.Name == "load-dec-long" { // a pattern beyond Wazuh's limit loads here
			continue
		}
		t.Run(r.Name, func(t *testing.T) {
			loader := NewLoader(Options{})
			loaded := loader.Read(r.File, []byte(r.Text)) && loader.Set() != nil
			var messages []string
			refused := false // true if logtest rejects the file, even if a node would accept it
			for _, p := range loader.Problems() {
				if p.OwnText {
					continue
				}
				level := "ERROR: "
				if p.Warning && !p.FailsLogtest {
					level = "WARNING: "
				}
				messages = append(messages, level+p.Text)
				refused = refused || p.FailsLogtest
			}
			if !loaded {
				messages = append(messages, "ERROR: (7311): Failure to initializing session")
			}
			loaded = loaded && !refused
			if loaded != r.Loaded || !slices.Equal(messages, r.Messages) {
				t.Errorf("got  %t %q\nwant %t %q", loaded, messages, r.Loaded, r.Messages)
			}
		})
	}
}

package sigma_test

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"slices"
	"sort"
	"strings"
	"sync"
	"testing"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module/winevent"
	"testudo/internal/analysis/rules/sigma"
	"testudo/internal/platform/sorted"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/recording"
)

// publicFiles returns all rules of SigmaHQ.
func publicFiles(t testing.TB) (files []sigma.File) {
	f, err := os.Open(recording.Path(t, "data/sigma/all-rules.tar.gz"))
	check.Must(t, err)
	defer f.Close()
	unzipped, err := gzip.NewReader(f)
	check.Must(t, err)
	for archive := tar.NewReader(unzipped); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		check.Must(t, err)
		if strings.HasSuffix(header.Name, ".yml") {
			text, err := io.ReadAll(archive)
			check.Must(t, err)
			files = append(files, sigma.File{Name: header.Name, Text: text})
		}
	}
}

var public struct {
	sync.Once
	set *sigma.Set
}

func publicSet(t testing.TB) *sigma.Set {
	recording.Path(t, "data/sigma/all-rules.tar.gz") // skips every test that needs it, not only the first
	public.Do(func() { public.set = sigma.Load(publicFiles(t), noLists) })
	return public.set
}

func noLists(string) ([]string, bool) { return nil, false }

type recorded struct {
	Rule, Event string
	Matches     []string `json:"all_matches"`
}

func TestPublicRules_AreActiveOrListed(t *testing.T) {
	long.SkipUnderRace(t)
	set := publicSet(t)
	causes := map[sigma.Cause]int{}
	for _, o := range set.LeftOut {
		causes[o.Cause]++
		if o.Cause != sigma.Unmapped && o.Cause != sigma.Placeholder {
			t.Error(o.Problem())
		}
	}
	if len(set.Rules)+len(set.LeftOut) != 3780 || len(set.Rules) < 3550 || set.Warnings != nil {
		t.Errorf("%d are active; left out: %v; warnings: %v", len(set.Rules), causes, set.Warnings)
	}
	t.Logf("%d are active; left out: %v", len(set.Rules), causes)
}

func TestPublicRules_MatchTheRecordedEvents(t *testing.T) {
	set := publicSet(t)
	m, d := set.Matcher(), winevent.New()
	for _, c := range recording.Lines[recorded](t, "data/sigma/cases.jsonl") {
		e := &event.Event{Log: c.Event}
		_, err := d.Decode(t.Context(), e)
		check.Must(t, err)
		var got []string
		for _, match := range m.Match(e) {
			got = append(got, match.Rule.Sigma.UUID)
		}
		sort.Strings(got)
		if !slices.Equal(got, sorted.Strings(slices.Values(c.Matches))) {
			t.Errorf("%s:\n got %v\nwant %v", c.Rule, got, c.Matches)
		}
	}
}

func BenchmarkLoad(b *testing.B) {
	files := publicFiles(b)
	b.ReportAllocs()
	for b.Loop() {
		sigma.Load(files, noLists)
	}
}

// The difference between the results with and without rules is what Sigma adds to a Sysmon event.
// The recorded events are attacks, so they come close to many rules.
func BenchmarkSysmon(b *testing.B) {
	cases := slices.DeleteFunc(recording.Lines[recorded](b, "data/sigma/cases.jsonl"), func(c recorded) bool { return !strings.Contains(c.Event, "Sysmon/Operational") })
	for name, set := range map[string]*sigma.Set{"without": sigma.Load(nil, noLists), "with": publicSet(b)} {
		b.Run(name, func(b *testing.B) {
			m, d := set.Matcher(), winevent.New()
			var e event.Event
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				e.Reset()
				e.Log = cases[i%len(cases)].Event
				if _, err := d.Decode(b.Context(), &e); err != nil {
					b.Fatal(err)
				}
				m.Match(&e)
			}
		})
	}
}

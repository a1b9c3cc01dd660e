package sigmawindow

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/testkit/long"

	"pgregory.net/rapid"
)

func newStore(limit int64, r *Rule) *Store {
	s := New(limit, func() time.Duration { return 10 * time.Minute })
	s.Use([]*Rule{r})
	return s
}

func atLeast(kind Kind, n float64) *Rule {
	return &Rule{Identity: 1, ID: 7, Kind: kind, Span: time.Minute, Limits: []Limit{{"gte", n}}}
}

func hitAt(at time.Duration, group, value uint64) *Hit {
	return &Hit{Key: Key{1, group}, Time: int64(time.Hour + at), Count: 1, Value: value, Sum: float64(value), Evidence: fmt.Sprint(at)}
}

// A sliding rule fires exactly when a plain list of the last minute's hits says so.
func TestStore_AgreesWithAList(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := atLeast(Kind(rapid.IntRange(int(Events), int(Sum)).Draw(t, "kind")), 3)
		s, now := newStore(1<<20, r), time.Duration(0)
		var hits []*Hit
		for range 60 {
			now += time.Duration(rapid.IntRange(1, 40).Draw(t, "seconds")) * time.Second
			h := hitAt(now, 0, rapid.Uint64Range(0, 2).Draw(t, "value"))
			hits = slices.DeleteFunc(append(hits, h), func(old *Hit) bool { return h.Time-old.Time > int64(r.Span) })
			values, sum, next := map[uint64]bool{}, 0, uint64(0)
			for _, old := range hits {
				values[old.Value] = true
				sum += int(old.Value)
				if old.Value == next {
					next++
				}
			}
			want := map[Kind]int{Events: len(hits), Values: len(values), Inputs: len(values), Sequence: int(next), Sum: sum}[r.Kind] >= 3
			if _, fired := s.Add(h); fired != want {
				t.Fatalf("at %v: fired is %v", now, fired)
			}
			if want {
				hits = nil
			}
		}
		s.CloseNext(time.Unix(0, 0).Add(2*time.Hour+now), 0)
		if s.Usage().Bytes != 0 {
			t.Errorf("%d bytes are left", s.Usage().Bytes)
		}
	})
}

// A node that delivers its backlog late completes a count, but hits that are too far apart never do.
func TestStore_LateHits(t *testing.T) {
	for want, seconds := range map[bool][][]time.Duration{
		true:  {{300, 10, 20, 30}, {50, 60, 10}, {10, 60, 30}},
		false: {{0, 100, 50}, {300, 10, 20, 90}},
	} {
		for _, all := range seconds {
			s, fired := newStore(1<<20, atLeast(Events, 3)), false
			for _, second := range all {
				_, fired = s.Add(hitAt(second*time.Second, 0, 0))
			}
			if fired != want {
				t.Errorf("%v: fired is %v", all, fired)
			}
		}
	}
}

func TestStore_LateHitsGetTheirOwnWindows(t *testing.T) {
	s := newStore(1<<20, &Rule{Identity: 1, Span: time.Minute, Limits: []Limit{{"lt", 9}}})
	for _, second := range []time.Duration{500, 0, 10, 200, 490} {
		s.Add(hitAt(second*time.Second, 0, 0))
	}
	var counts []float64
	for o, ok := s.CloseNext(time.Unix(1e6, 0), 0); ok; o, ok = s.CloseNext(time.Unix(1e6, 0), 0) {
		counts = append(counts, o.Alerts[0].Measure)
	}
	if !slices.Equal(counts, []float64{2, 2, 1}) {
		t.Errorf("the windows have %v hits", counts)
	}
}

func TestStore_ABusyGroupStaysSmall(t *testing.T) {
	long.SkipUnderRace(t)
	const hits = 20_000
	for _, r := range []*Rule{atLeast(Events, hits), atLeast(Sequence, 3)} {
		s := newStore(1<<30, r)
		for i := range uint64(hits - 1) {
			if _, fired := s.Add(hitAt(time.Duration(i)*2*time.Millisecond, 0, i%2*uint64(r.Kind/Sequence))); fired {
				t.Fatalf("kind %d fires at hit %d", r.Kind, i)
			}
		}
		size := s.Usage().Bytes
		if o, fired := s.Add(hitAt(41*time.Second, 0, 2)); !fired || size > 128<<10 || len(o.Alerts[0].Evidence) != maxRecent {
			t.Errorf("kind %d: %+v after %d bytes", r.Kind, o, size)
		}
	}
}

// The windows from before the clock was set back don't keep later ones open.
func TestStore_ClockSetBack(t *testing.T) {
	s := newStore(1<<20, &Rule{Identity: 1, Span: time.Minute, Limits: []Limit{{"eq", 1}}})
	s.Add(hitAt(24*time.Hour, 1, 0))
	s.Add(hitAt(0, 2, 0))
	if closed, _ := s.CloseNext(time.Unix(0, 0).Add(2*time.Hour), 0); closed.Group != 2 || len(closed.Alerts) != 1 {
		t.Errorf("closed: %+v", closed)
	}
}

func TestStore_Limit(t *testing.T) {
	s := newStore(64<<10, atLeast(Events, 2))
	for group := range uint64(1000) {
		s.Add(hitAt(0, group, 0))
	}
	_, oldest := s.Add(hitAt(time.Second, 0, 0))
	_, newest := s.Add(hitAt(time.Second, 999, 0))
	if u := s.Usage(); oldest || !newest || u.Bytes > u.Limit || u.Evicted == 0 || u.EvictedFrom != 7 {
		t.Errorf("the oldest group fires: %v, the newest: %v; %+v", oldest, newest, u)
	}
	s.Use(nil)
	if s.Usage().Bytes != 0 {
		t.Errorf("a removed rule keeps %d bytes", s.Usage().Bytes)
	}
}

func TestStore_Origins(t *testing.T) {
	for operator, want := range map[string]int{"gte": maxOrigins + 1, "eq": 1} {
		var s *Store
		var o Outcome
		for i := range 50 { // each hit follows a restart
			next := New(1<<20, func() time.Duration { return 0 })
			next.Use([]*Rule{{Identity: 1, Kind: Sum, Span: time.Minute, Limits: []Limit{{operator, 50}}}})
			if s != nil {
				s.All(next.Restore)
			}
			s = next
			h := hitAt(time.Duration(i)*time.Second, 0, 0)
			h.Sum = 1
			h.Origin = event.Origin(1 + i)
			o, _ = s.Add(h)
		}
		if operator == "eq" {
			o, _ = s.CloseNext(time.Unix(7200, 0), 0)
		}
		if len(o.Origins) != want || o.Origins[want-1] != event.UnknownOrigin || want > 1 && o.Origins[0] != 49 {
			t.Errorf("%s: the origins are %v", operator, o.Origins)
		}
	}
}

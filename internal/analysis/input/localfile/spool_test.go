package localfile

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// crashingSpool passes events to a rig until its budget is used up.
type crashingSpool struct {
	submit    func(context.Context, []byte) error
	mu        sync.Mutex
	budget    int
	positions map[string]string
}

func (r *rig) useSpool(budget int) *crashingSpool {
	s := &crashingSpool{submit: r.options.Submit, budget: budget, positions: map[string]string{}}
	r.options.Spool = s
	return s
}

func (s *crashingSpool) AddAt(ctx context.Context, message []byte, source string, position []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.budget--
	if s.budget < 0 {
		return context.Canceled
	}
	if source != "" {
		s.positions[source] = string(position)
	}
	return s.submit(ctx, message)
}

func (s *crashingSpool) Positions() map[string]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.positions)
}

func (s *crashingSpool) ForgetPosition(source, position string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.positions[source] == position {
		delete(s.positions, source)
	}
}

func (*crashingSpool) Sync() error { return nil }

// A crash or a stop after any event neither loses nor repeats one.
func TestSpool_CrashAfterEachEvent(t *testing.T) {
	for _, c := range []struct{ section, text, want string }{
		{fileSection("syslog", "*.log"), "a\n\nb\nc\nd", "a|b|c|d"},
		{fileSection("multi-line: 2", "*.log"), "a\nb\nc\nd\n", "a b|c d"},
		{fileSection("multi-line-regex", "*.log", `<multiline_regex replace="wspace">^#</multiline_regex>`), "#a\nb\n#c\n#d\ne\n", "#a b|#c|#d e"},
	} {
		for _, stops := range []bool{false, true} {
			r := newRig(t, c.section)
			spool := r.useSpool(0)
			r.start()
			r.write("a.log", c.text)
			var got []string
			for range 6 {
				spool.budget = 1
				for _, e := range append(r.read(0), r.read(time.Minute)...) {
					got = append(got, strings.TrimSpace(strings.TrimPrefix(e, "1:a.log:")))
				}
				if stops {
					r.stop()
				}
				r.start()
			}
			if !slices.Equal(got, strings.Split(c.want, "|")) || len(spool.positions) > 0 {
				t.Errorf("got %q, want %q; the spool keeps %q", got, c.want, spool.positions)
			}
		}
	}
}

// The cursor in the spool is later than the saved one.
func TestSpool_Journal(t *testing.T) {
	r := newRig(t, journalSection+"<only-future-events>no</only-future-events>")
	spool := r.useSpool(10)
	add := useJournal(t, r)
	add("MESSAGE=one")
	r.start()
	if err := r.c.journal.read(t.Context(), r.c.files.s, selection{}); err != nil {
		t.Fatal(err)
	}
	r.await(entryHeader + "unknown: one")
	add("MESSAGE=two")
	stop := r.run()
	r.await(entryHeader + "unknown: two")
	stop()
	if len(spool.positions) > 0 {
		t.Errorf("the spool keeps %q", spool.positions)
	}
}

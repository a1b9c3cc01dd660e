package alertapi

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sort"
	"time"

	"testudo/internal/installation/agent"
)

const maxProblems = 5

// search is one run through the files of a Store, from the newest alert to the oldest.
type search struct {
	*request
	store   *Store
	visible func(agent.ID) bool // nil if all agents are visible
	matcher *matcher            // nil if the index is enough
	agent   agent.ID            // Filter.Agent if it is an ID, otherwise -1
	name    uint64              // hash of Filter.Agent

	since, barStart, barStep int64 // in milliseconds

	cost     int64 // bytes read from the files searched so far
	examined int
	done     bool
	reply
}

func newSearch(store *Store, r *request, visible func(agent.ID) bool) *search {
	s := &search{request: r, store: store, visible: visible, matcher: newMatcher(&r.Filter), agent: -1, name: hashName([]byte(r.Agent))}
	if id, err := agent.ParseID(r.Agent); err == nil {
		s.agent = id
	}
	start, bars := r.firstBar()
	s.since, s.barStart, s.barStep = r.Now.Add(-r.Span).UnixMilli(), start.UnixMilli(), r.Step.Milliseconds()
	s.Bars = make([]Bar, bars)
	return s
}

// run searches the alert files and stores the results in s.reply.
func (s *search) run() {
	if off := s.store.cfg.Off; off != nil && off() {
		s.report("It doesn’t write alerts.json. Set jsonout_output to yes in its ossec.conf.")
	}
	files, err := listFiles(s.store.cfg.Dir, time.UnixMilli(s.since), s.Now)
	if err != nil {
		s.report("It can’t list a folder of logs/alerts: " + reason(err) + ".")
	}
	for _, id := range files {
		if s.done {
			break
		}
		if s.Before != (Position{}) && id.compare(s.Before.file()) > 0 {
			continue
		}
		// Ignore a missing file: it was deleted because it was empty or past its retention.
		if err := s.searchFile(id); err != nil && !errors.Is(err, fs.ErrNotExist) {
			s.report(cantRead(id, err))
		}
	}
	if rows := s.Rows; len(rows) > 0 && s.Counts.Total() > len(rows) {
		s.Next = rows[len(rows)-1].Position
	}
}

func (s *search) report(problem string) {
	if len(s.Problems) < maxProblems && !slices.Contains(s.Problems, problem) {
		s.Problems = append(s.Problems, problem)
	}
}

func cantRead(id fileID, err error) string {
	return fmt.Sprintf("It can’t read logs/alerts/%s: %s.", id.name(), reason(err))
}

// reason returns the text of err without the absolute path.
func reason(err error) string {
	var inner *fs.PathError
	if errors.As(err, &inner) {
		err = inner.Err
	}
	return err.Error()
}

func (s *search) searchFile(id fileID) error {
	f, err := openFile(s.store.cfg.Dir, id)
	if err != nil {
		return err
	}
	defer func() {
		s.cost += f.cost
		f.close()
	}()
	if f.info.ModTime().UnixMilli() < s.since {
		return nil
	}
	if f.tooLarge() {
		return errTooLarge
	}
	limits, end := s.store.cfg.Limits, f.size
	if id == s.Before.file() {
		end = min(end, s.Before.Offset)
	}
	for end > 0 && !s.done {
		if s.cost+f.cost >= limits.ReadBytes || s.examined >= limits.Alerts {
			s.Cut, s.Next, s.done = true, id.at(end), true
			return nil
		}
		start := (end - 1) / limits.BlockBytes * limits.BlockBytes
		if err := s.searchBlock(f, start, end); err != nil {
			delete(s.store.blocks, blockID{id, start})
			return err
		}
		end = start
	}
	return nil
}

// searchBlock searches the lines of a block that start before end.
func (s *search) searchBlock(f *file, start, end int64) error {
	b, err := s.store.block(f, start)
	if err != nil {
		return err
	}
	s.examined += b.weight()
	if len(b.entries) > 0 {
		// Stop after this block if its first alert precedes the period, because earlier
		// blocks are older still. Use the first alert, not the oldest: the clock may have
		// been wrong for a while.
		first := b.entries[0].time
		s.Reached, s.done = time.UnixMilli(first).UTC(), first < s.since-disorder.Milliseconds()
		if b.newest < s.since {
			return nil
		}
	}
	if b.skipped > 0 {
		s.report(fmt.Sprintf("Some lines of logs/alerts/%s are damaged or longer than 1 MiB.", f.id.name()))
	}
	var found *matches
	if s.matcher != nil {
		if found, err = b.search(f, s.matcher); err != nil {
			return err
		}
	}
	count := sort.Search(len(b.entries), func(i int) bool { return b.offset(&b.entries[i]) >= end })
	shown := s.count(b.entries[:count], found)
	rows := make([]Row, len(shown))
	for i, e := range slices.Backward(shown) { // shown is newest first, so this reads the file forwards
		if rows[i], err = b.row(f, e); err != nil {
			return err
		}
	}
	s.Rows = append(s.Rows, rows...)
	return nil
}

// disorder is the largest expected amount by which timestamps in a file are out of order.
const disorder = time.Minute

// isOfAgent reports whether e passes Filter.Agent. An agent chooses its own name, so a name
// that looks like another agent's ID must not match.
func (s *search) isOfAgent(e *entry) bool {
	if s.agent >= 0 {
		return e.agent == s.agent
	}
	return e.name == s.name
}

// count counts the matching entries and returns the newest ones, as many as still fit in
// the reply.
func (s *search) count(entries []entry, found *matches) (shown []*entry) {
	room := s.request.Rows - len(s.Rows)
	for i := len(entries) - 1; i >= 0; i-- {
		e := &entries[i]
		switch {
		case e.time < s.since,
			s.Rule != 0 && int(e.rule) != s.Rule,
			s.Agent != "" && !s.isOfAgent(e),
			found != nil && !found.has(i),
			s.visible != nil && !s.visible(e.agent):
			continue
		}
		s.AnyLevel.count(e.level)
		if int(e.level) < s.Level {
			continue
		}
		s.Counts.count(e.level)
		if len(s.Bars) > 0 {
			bar := &s.Bars[min((e.time-s.barStart)/s.barStep, int64(len(s.Bars)-1))]
			if bar.All++; e.level >= High {
				bar.High++
			}
		}
		if len(shown) < room {
			shown = append(shown, e)
		}
	}
	return shown
}

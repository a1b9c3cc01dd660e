package correlate

import "time"

// NextEnd returns the earliest end of a window that doesn't slide, or false if none is open.
func (s *Store) NextEnd() (end time.Time, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, t := range s.tables {
		if t.rule.Slides() || t.order.Len() == 0 {
			continue
		}
		if its := time.Unix(0, t.order.Front().Value.(*window).oldest).Add(t.rule.Span); !ok || its.Before(end) {
			end, ok = its, true
		}
	}
	return end, ok
}

// Measure returns what the last timespan of a window adds up to, or false if it isn't open.
func (s *Store) Measure(k Key) (float64, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.tables[k.Rule]
	if t == nil || t.windows[k.Group] == nil {
		return 0, false
	}
	w := t.windows[k.Group]
	return w.measure(t.rule, w.newest-int64(t.rule.Span), w.newest), true
}

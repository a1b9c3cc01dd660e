package spool

// IsReplay reports whether an event was stored before Open, so that its analysis may have begun once.
func (s *Spool) IsReplay(event Ticket) bool { return event.sequence < s.first }

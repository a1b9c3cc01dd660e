package spool

// IsReplay reports whether an event was stored before Open, so that its analysis may have begun once.
func (s *Spool) IsReplay(event Ticket) bool { return event.sequence < s.first }

// BeginReplay counts an attempt to analyse such an event, until EndReplay. It returns false if
// the process has died during maxAttempts of them. The caller must then skip the event, which
// would end every later process too.
func (s *Spool) BeginReplay(event Ticket) bool {
	mayTry := true
	s.changeState(event, func(state *byte) {
		if mayTry = *state < isWaiting+maxAttempts; mayTry {
			*state++
		}
	})
	return mayTry
}

// PauseReplay takes back the last BeginReplay, so that a crash during another event doesn't count
// against this event.
func (s *Spool) PauseReplay(event Ticket) {
	s.changeState(event, func(state *byte) { *state-- })
}

// EndReplay records that the process has survived an event. Call it before the event can be committed.
func (s *Spool) EndReplay(event Ticket) {
	s.changeState(event, func(state *byte) { *state = isWaiting })
}

func (s *Spool) changeState(event Ticket, change func(*byte)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.awaitDisk()
	_ = guard(func() { change(&s.segments[event.segment].data[event.offset]) }) // the commit retires a broken segment
}

package inbox

import (
	"context"
	"slices"
	"time"

	"testudo/internal/api/call/dapi"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
)

// Status is the result of StatusFunction.
type Status struct {
	Version Version `json:"version"`
	Gaps    []Gap   `json:"gaps,omitempty"`
}

func (s *Store) status(context.Context, *dapi.Call, struct{}) (Status, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return Status{Version{s.log.epoch, len(s.log.entries)}, s.head.gapsWithin(time.Time{}, time.Time{})}, nil
}

// maxClockLead is how far a node's clock and date may be ahead of the master's.
const maxClockLead = 24 * time.Hour

// Listed is a group of a search.
type Listed struct {
	Sight
	// Bundle, unless 0, asks for one ticket for all groups with this number. The first of them gets it.
	// Testudo 0.4 gives each group its own instead.
	Bundle int `json:"bundle,omitempty"`
}

type describeArgs struct {
	Groups []Listed `json:"groups" required:"true"`
}

// describe returns the standing of each group of a search, or nil for a group that the user may not see.
func (s *Store) describe(ctx context.Context, c *dapi.Call, args describeArgs) ([]*Standing, error) {
	if len(args.Groups) > MaxGroups {
		return nil, errcode.New(errcode.InvalidAct, "there are too many groups")
	}
	v, err := s.viewerOf(ctx, c.Permissions, "")
	if err != nil {
		return nil, err
	}

	s.saveHead(ctx)
	s.mu.RLock()
	defer s.mu.RUnlock()
	list := make([]*Standing, len(args.Groups))
	holders := map[int]*Standing{} // by Listed.Bundle
	tickets := map[*Standing][]ticket{}
	for i := range args.Groups {
		seen := ticket{Sight: args.Groups[i].Sight}
		if !v.sees(&seen.Sight) {
			continue
		}
		t := s.threadOf(&seen.Sight)
		list[i] = t.standing(&seen.Sight)
		if len(t) > 0 {
			seen.Serial = t[len(t)-1].Serial
		}
		seen.endBy(time.Now().Add(maxClockLead), s.cfg.HasDay)
		seen.IsLimited = v != nil && seen.Query != ""
		if len(seen.Spans) == 0 {
			continue
		}
		bundle := args.Groups[i].Bundle
		if bundle == 0 || holders[bundle] == nil {
			holders[bundle] = list[i]
		}
		tickets[holders[bundle]] = append(tickets[holders[bundle]], seen)
	}
	for holder, own := range tickets {
		holder.Ticket = s.head.seal(own...)
	}
	return list, nil
}

// threadOf returns the entries of a group. If the agent's id was given again, it keeps the entries
// about the former and the present holder apart.
func (s *Store) threadOf(seen *Sight) (t thread) {
	for _, e := range s.log.threads[seen.Key] {
		if e.AgentName == seen.AgentName || !s.isFormer(e.Sight) && !s.isFormer(seen) {
			t = append(t, e)
		}
	}
	return t
}

func (s *Store) isFormer(seen *Sight) bool {
	return s.cfg.IsFormer(seen.Agent, agent.HashName(seen.AgentName))
}

func (t thread) standing(seen *Sight) *Standing {
	s := &Standing{State: Open, TakenBy: t.owner(), Open: seen.Open, Reopened: t.isReopened(seen)}
	if seen.Open == 0 {
		s.State = Closed
		s.TakenBy = ""
	} else if s.TakenBy != "" {
		s.State = Taken
	}
	first, last := seen.Period()
	var note, closing entry
	for _, e := range t {
		from, to := e.Period()
		switch {
		case e.Action == Close && (s.State != Closed || from <= last && first <= to):
			closing = e
		case e.Action != Close && e.Text != "":
			note = e
			s.Notes++
		}
	}
	if note.act != nil {
		s.LastNote = note.public()
	}
	if closing.act != nil {
		s.LastClose = closing.public()
	}
	return s
}

// isReopened reports whether a user or a new alert has reopened the group. Alerts that the last
// closing's search merely left out don't count.
func (t thread) isReopened(seen *Sight) bool {
	e, ok := t.last(Close, Reopen)
	if !ok || seen.Open == 0 {
		return false
	}
	_, newest := seen.Period()
	from, to := e.Period()
	if e.Query != "" {
		to = max(to, e.Time.UnixMilli())
	}
	listStart := e.Time.Add(-24 * time.Hour).UnixMilli() // by default
	wasNodeDown := slices.ContainsFunc(seen.Spans, func(s Span) bool { return s.Last >= listStart && !e.hasNode(s.Node) })
	isLate := e.Query == "" && seen.Closed == 0 && (newest >= from || wasNodeDown)
	return e.Action == Reopen || newest > to || isLate
}

package inbox

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
)

// MaxHistory bounds the entries of one answer.
const MaxHistory = 5000

// HistoryQuery selects entries. An empty member selects all.
type HistoryQuery struct {
	Since  string `json:"since"` // of the act, as for alertquery.Period
	Until  string `json:"until"`
	Group  string `json:"group"` // of agents
	Action Action `json:"action"`
	User   string `json:"user"`
	Rule   int    `json:"rule_id"`
	Agent  string `json:"agent"` // an id, or the name of an agent or device
	Offset int    `json:"offset"`
	Limit  int    `json:"limit"`
}

// History holds a page of entries, the newest first.
type History struct {
	Items []*Entry `json:"items"`
	Total int      `json:"total"`
	Gaps  []Gap    `json:"gaps,omitempty"` // within the period
}

func (s *Store) history(ctx context.Context, c *dapi.Call, q HistoryQuery) (*History, error) {
	if c.Permissions.DeniesAll(readAction, agentResource) {
		return nil, rbac.Denied(agentResource)
	}
	since, until, err := alertquery.Period(q.Since, q.Until, time.Now().Add(time.Millisecond))
	if err != nil {
		return nil, errcode.New(errcode.InvalidAct, err.Error())
	}
	if q.Offset < 0 || q.Limit < 0 || q.Limit > MaxHistory {
		return nil, errcode.New(errcode.InvalidAct, fmt.Sprintf("the limit must be from 1 to %d, and the offset 0 or more", MaxHistory))
	}
	v, err := s.viewerOf(ctx, c.Permissions, q.Group)
	if err != nil {
		return nil, err
	}

	s.mu.RLock()
	entries := s.log.entries
	h := &History{Items: []*Entry{}, Gaps: s.head.gapsWithin(since, until)}
	s.mu.RUnlock()
	matches := q.matcher()
	for _, e := range slices.Backward(entries) {
		isInPeriod := !e.Time.Before(since) && (until.IsZero() || e.Time.Before(until))
		if !isInPeriod || !matches(e) || !v.sees(e.Sight) {
			continue
		}
		if h.Total >= q.Offset && len(h.Items) < cmp.Or(q.Limit, MaxHistory) {
			h.Items = append(h.Items, e.public())
		}
		h.Total++
	}
	return h, nil
}

func (q *HistoryQuery) matcher() func(entry) bool {
	id, err := agent.ParseID(q.Agent)
	return func(e entry) bool {
		isOfAgent := q.Agent == "" || err == nil && e.Agent == id || e.AgentName == q.Agent
		isOfRule := q.Rule == 0 || int(e.Rule) == q.Rule
		isOfAction := q.Action == "" || e.Action == q.Action
		isOfUser := q.User == "" || e.User == q.User
		return isOfAgent && isOfRule && isOfAction && isOfUser
	}
}

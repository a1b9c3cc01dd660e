package wdb

import (
	"context"
	"encoding/json"
	"math"
	"strconv"
	"unicode/utf8"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/installation/agent"
)

// Limits of one list-agents reply.
const (
	listBytes = replyBytes - 16 // leaves space for the leading "ok" or "due" and the closing brackets
	listRows  = 1024

	// If a single agent doesn't fit into a reply, each of its fields is truncated to
	// cutText bytes and its group names to cutGroups bytes in total. The limits allow
	// for JSON escapes, which can turn one byte into six.
	cutText   = 1024
	cutGroups = 4096
)

// listAgents answers list-agents, a Testudo extension that lists the agents that match
// a filter. The status "due" means that the page is full and more agents match.
func (s *Server) listAgents(ctx context.Context, args string) reply {
	f, bad := readFilter(args)
	if bad != nil {
		return bad
	}
	wanted := f.Limit
	if wanted == 0 {
		wanted = math.MaxInt
	}
	size := min(wanted, listRows)
	f.Limit = min(size, wanted-1) + 1 // fetch one extra row to learn whether there are more
	agents, total, err := s.store.Agents(ctx, f)
	if err != nil {
		return s.errorReply(err)
	}
	body := append(strconv.AppendInt([]byte(`{"total":`), int64(total), 10), `,"agents":[`...)
	more := len(agents) > size
	for i := range agents[:min(size, len(agents))] {
		before := len(body)
		if i > 0 {
			body = append(body, ',')
		}
		body = agents[i].AppendJSON(body)
		if i == 0 && len(body) > listBytes {
			shorten(&agents[i])
			body = agents[i].AppendJSON(body[:before]) // always send one agent: the client would repeat an empty page forever
		}
		if len(body) > listBytes {
			body, more = body[:before], true
			break
		}
	}
	return page(agentdb.Page{JSON: append(body, "]}"...), More: more})
}

// shorten truncates an agent's fields so that the agent fits into a reply.
func shorten(a *agentdb.Agent) {
	a.Cut = true
	for _, text := range []*string{&a.Name, &a.IP, &a.Node, &a.Version, &a.System} {
		*text = truncate(*text, cutText)
	}
	left := cutGroups
	for i, group := range a.Groups {
		if left -= len(group) + 3; left < 0 { // 3 for the quotes and the comma
			a.Groups = a.Groups[:i]
			break
		}
	}
}

// truncate returns at most n bytes of text, without splitting a character.
func truncate(text string, n int) string {
	if len(text) <= n {
		return text
	}
	for n > 0 && !utf8.RuneStart(text[n]) {
		n--
	}
	return text[:n]
}

func (s *Server) countAgents(ctx context.Context, _ string) reply {
	c, err := s.store.Counts(ctx)
	if err != nil {
		return s.errorReply(err)
	}
	text, err := json.Marshal(struct {
		Total    int                             `json:"total"`
		ByStatus map[agent.Status]int            `json:"by_status"`
		ByNode   map[string]map[agent.Status]int `json:"by_node"`
	}{c.Total, c.ByStatus, c.ByNode})
	if err != nil {
		return fail("Internal error")
	}
	return okText(string(text))
}

// readFilter parses the argument of list-agents. A missing member matches all agents.
func readFilter(args string) (agentdb.Filter, reply) {
	if args == "" {
		args = "{}"
	}
	m, bad := object(args)
	if bad != nil {
		return agentdb.Filter{}, bad
	}
	text := func(name string) string {
		if !m.Get(name).Exists() {
			return ""
		}
		return m.string(name)
	}
	count := func(name string) int64 {
		if !m.Get(name).Exists() {
			return 0
		}
		n := m.number(name)
		m.bad = m.bad || n < 0
		return n
	}
	f := agentdb.Filter{
		Status: agent.Status(text("status")), Node: text("node"), Version: text("version"),
		Group: text("group"), Name: text("name"), After: agent.ID(count("after")), Limit: int(count("limit")),
	}
	if m.bad || !m.IsObject() {
		return agentdb.Filter{}, badData(args)
	}
	return f, nil
}

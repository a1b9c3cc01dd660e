package wdb

import (
	"context"
	"errors"
	"strings"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/agents/db/inventory"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/unixsock"
)

// agentNotFound is the reply to a request about an agent that isn't registered.
const agentNotFound = "err Agent not found"

// tableCommand is a request "agent ID VERB ..." that the package agenttable executes.
type tableCommand struct {
	id   agent.ID
	verb string
	text string // the request from VERB on
}

// parseTableCommand parses a request "agent ID VERB ..." whose verb the package agenttable
// executes. ok is false for any other request. It doesn't check that the agent exists.
func (s *Server) parseTableCommand(request string) (c tableCommand, ok bool) {
	rest, isAgent := strings.CutPrefix(request, "agent ")
	word, text, _ := cut(rest)
	verb, _, _ := cut(text)
	if !isAgent || s.inv == nil || !agenttable.HasVerb(verb) {
		return c, false
	}
	id, valid := strictID(word)
	return tableCommand{agentID(id), verb, text}, valid && int64(agentID(id)) == id
}

// hasAgent reports whether id is the manager or a registered agent. An agent that has only
// just enrolled may get registered by this call; see inventory.Store.Admit.
func (s *Server) hasAgent(ctx context.Context, id int64) bool {
	switch {
	case int64(agentID(id)) != id:
		return false
	case s.inv != nil:
		return s.inv.Admit(ctx, agentID(id))
	}
	return id == 0 || s.store.Has(agentID(id))
}

// Query answers a request from within this process, as the socket would. Unlike the socket,
// it doesn't wait for the commit of a tableCommand. It returns an error only if the agent's
// database fails; other failures give the answer "err TEXT".
func (s *Server) Query(ctx context.Context, request string) (answer string, err error) {
	c, ok := s.parseTableCommand(request)
	if !ok {
		r, _ := s.execute(ctx, request)
		return string(r[:min(len(r), replyBytes)]), nil
	}
	s.agents.count(c.verb)
	answer, err = s.inv.Query(ctx, c.id, c.text)
	if errors.Is(err, inventory.ErrNoAgent) {
		return agentNotFound, nil
	}
	return answer, err
}

// Post queues a tableCommand, waiting while the queue is full. It executes any other
// request at once. An "err" reply is logged, except that commands for unknown agents are
// only counted.
func (s *Server) Post(ctx context.Context, request string) error {
	c, ok := s.parseTableCommand(request)
	if !ok {
		answer, err := s.Query(ctx, request)
		noteRefusal(s.dropped, request, answer)
		return err
	}
	s.agents.count(c.verb)
	if err := s.inv.Post(ctx, c.id, c.text); !errors.Is(err, inventory.ErrNoAgent) {
		return err
	}
	return nil
}

// execTableCommand executes a command from the socket and commits it.
func (s *Server) execTableCommand(ctx context.Context, c tableCommand) reply {
	if i, listed := s.agents.byName[c.verb]; listed {
		defer s.agents.stats.begin(i)()
	}
	// Don't create a database just to clear it. The API sends this command for every agent,
	// even for agents that are connected to another node.
	if c.text == "rootcheck delete" && !s.inv.Exists(c.id) {
		return okText("0")
	}
	ctx, cancel := context.WithTimeout(ctx, s.o.QueryTime)
	defer cancel()
	answer, err := s.inv.Exec(ctx, c.id, c.text)
	if err != nil {
		return s.fileError(c.id, err, "Cannot execute SQL query")
	}
	return reply(answer)
}

// sendLeading sends all messages of a reply except the last, and returns the last. It
// returns nil if sending fails.
func sendLeading(conn *unixsock.Conn, messages string) reply {
	for {
		message, rest := agenttable.CutMessage(messages)
		if rest == "" {
			return reply(message)
		}
		if conn.Send(reply(message[:min(len(message), replyBytes)])) != nil {
			return nil
		}
		messages = rest
	}
}

package wdb

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"testudo/internal/agents/inventory"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/jsontext"
)

// cannotOpen returns a handler that fails every request. It is for a Wazuh database,
// such as "task", that this node doesn't have.
func cannotOpen(name string) func(context.Context, string) reply {
	return func(context.Context, string) reply { return fail("Couldn't open DB " + name) }
}

// handleAgent answers "agent ID VERB ..." (docs/protocol/agentdb-socket.md#requests).
func (s *Server) handleAgent(ctx context.Context, rest string) reply {
	word, rest, found := cut(rest)
	if !found {
		return badQuery(word)
	}
	id, valid := strictID(word)
	if !valid {
		return fail("Invalid agent ID '" + word[:min(len(word), 32)] + "'")
	}
	if id != 0 {
		timed, cancel := context.WithTimeout(ctx, s.o.QueryTime)
		defer cancel()
		p, err := s.store.AgentName(timed, agentID(id))
		if err != nil {
			return s.errorReply(err)
		}
		if int64(agentID(id)) != id || string(p.JSON) == "[]" {
			return fail("Agent not found")
		}
	}
	return s.actors["agent"].answer(ctx, agentID(id), rest)
}

// strictID parses word as a number and, unlike the function number, rejects trailing
// characters. An empty word is 0, and a number that is out of range is clamped.
func strictID(word string) (int64, bool) {
	word = strings.TrimLeft(word, " \t\n\v\f\r")
	if word == "" {
		return 0, true
	}
	n, err := strconv.ParseInt(word, 10, 64)
	if errors.Is(err, strconv.ErrRange) {
		return n, true
	}
	return n, err == nil
}

// noOp answers the commands that control transactions in Wazuh, such as "commit". There
// is nothing to do, because every write is committed before its reply is sent.
func noOp(context.Context, string) reply { return ok() }

func (s *Server) agentSQL(ctx context.Context, id agent.ID, args string) reply {
	const text = "Cannot execute SQL query"
	if s.inv == nil {
		return noDatabase(id)
	}
	release, err := s.agentQueries.acquire(ctx)
	if err != nil {
		return s.okOrFail(err, text)
	}
	defer release()
	rows, err := s.inv.SQL(ctx, id, args)
	switch {
	case err == nil:
		return okText(string(rows))
	case errors.Is(err, inventory.ErrOpen):
		s.o.Log.Warn("Can't open the database of an agent.", "err", err)
		return noDatabase(id)
	case errors.Is(err, inventory.ErrWriteRefused):
		return fail(text + "; statements that write are refused here (setting agentdb.sql_writes)")
	}
	return s.okOrFail(err, text)
}

func noDatabase(id agent.ID) reply {
	return fail(fmt.Sprintf("Couldn't open DB for agent %d", id))
}

// dbsync stores one change to an agent's inventory
// (docs/protocol/agentdb-socket.md#the-actor-agent).
func (s *Server) dbsync(ctx context.Context, id agent.ID, args string) reply {
	w := strings.SplitN(args, " ", 3)
	if len(w) < 3 || w[2] == "" {
		return near("Invalid dbsync query syntax", w[0])
	}
	if s.inv == nil {
		return noDatabase(id)
	}
	err := s.inv.Sync(ctx, id, w[0], w[1], []byte(w[2]))
	if errors.Is(err, inventory.ErrOpen) {
		s.o.Log.Warn("Can't open the database of an agent.", "err", err)
		return noDatabase(id)
	}
	if err != nil {
		s.o.Log.Debug("Rejected an inventory record.", "err", err)
		return reply("err")
	}
	return okText("")
}

// rootcheck answers "rootcheck delete". It deletes the results that Wazuh may have
// stored; Testudo itself stores none.
func (s *Server) rootcheck(ctx context.Context, id agent.ID, args string) reply {
	switch args {
	case "delete":
		if s.inv != nil && s.inv.Exists(id) {
			if _, err := s.inv.SQL(ctx, id, "DELETE FROM pm_event"); err != nil {
				return s.okOrFail(err, "Error deleting rootcheck PM tuple")
			}
		}
		return okText("0")
	case "":
		return near("Invalid Rootcheck query syntax", "rootcheck")
	}
	return near("Invalid rootcheck query syntax", args)
}

func (s *Server) removeFile(ctx context.Context, id agent.ID, _ string) reply {
	if s.inv == nil || !s.inv.Exists(id) {
		return ok() // there is no file to remove
	}
	if done := s.inv.Remove(ctx, []agent.ID{id})[id]; done != inventory.Removed {
		return fail(string(done))
	}
	return ok()
}

// handleWazuhDB answers "wazuhdb VERB ..." (docs/protocol/agentdb-socket.md#other-actors).
func (s *Server) handleWazuhDB(ctx context.Context, rest string) reply {
	if name, _, found := cut(rest); found && name != "remove" {
		return fail("No agents id provided")
	}
	return s.actors["wazuhdb"].answer(ctx, 0, rest)
}

// removeFiles answers "wazuhdb remove ID ...", which deletes the databases of agents
// (docs/protocol/agentdb-socket.md#other-actors).
func (s *Server) removeFiles(ctx context.Context, args string) reply {
	const invalid = inventory.Removal("Invalid agent ID")
	list := words(args)
	var ids []agent.ID
	for _, word := range list {
		if id, valid := fileID(word); valid {
			ids = append(ids, id)
		}
	}
	removed := map[agent.ID]inventory.Removal{}
	if s.inv != nil {
		removed = s.inv.Remove(ctx, ids)
	}
	r := okText(`{"agents":{`)
	for i, word := range list {
		name, what := word, invalid
		if id, valid := fileID(word); valid {
			name, what = id.String(), inventory.CannotDelete
			if done, is := removed[id]; is {
				what = done
			}
		}
		if i > 0 {
			r = append(r, ',')
		}
		r = append(jsontext.AppendRaw(r, name), ':')
		r = jsontext.AppendRaw(r, string(what))
	}
	return append(r, "}}"...)
}

// fileID parses the id of an agent whose database file is to be removed. It returns
// false unless the word is a non-negative 32-bit number.
func fileID(word string) (agent.ID, bool) {
	n, valid := strictID(word)
	return agentID(n), valid && n >= 0 && int64(agentID(n)) == n
}

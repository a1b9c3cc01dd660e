package wdb

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/agents/db/inventory"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/jsontext"
)

// handleAgent answers "agent ID VERB ..." (docs/internals/agentdb.md#requests).
func (s *Server) handleAgent(ctx context.Context, rest string) reply {
	word, rest, found := cut(rest)
	if !found {
		return badQuery(word)
	}
	id, valid := strictID(word)
	if !valid {
		return fail("Invalid agent ID '" + word[:min(len(word), 32)] + "'")
	}
	if !s.hasAgent(ctx, id) {
		return reply(agentNotFound)
	}
	if s.inv == nil {
		return noDatabase(agentID(id))
	}
	if verb, _, _ := cut(rest); agenttable.HasVerb(verb) {
		return s.execTableCommand(ctx, tableCommand{agentID(id), verb, rest})
	}
	return s.agents.answer(ctx, agentID(id), rest)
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

// agentCommit answers "begin" and "commit". Clients need no transactions, because the
// server commits each of their writes before it replies. So both verbs only write the
// agent's queued commands.
func (s *Server) agentCommit(ctx context.Context, id agent.ID, _ string) reply {
	if s.inv.Exists(id) {
		if err := s.inv.Commit(ctx, id); err != nil {
			return s.fileError(id, err, "Cannot end transaction")
		}
	}
	return ok()
}

func (s *Server) agentClose(ctx context.Context, id agent.ID, _ string) reply {
	if s.inv.Exists(id) {
		if err := s.inv.CloseFile(ctx, id); err != nil {
			return s.fileError(id, err, "Cannot close database")
		}
	}
	return ok()
}

func (s *Server) agentSQL(ctx context.Context, id agent.ID, args string) reply {
	const text = "Cannot execute SQL query"
	release, err := s.agentQueries.acquire(ctx)
	if err != nil {
		return s.okOrFail(err, text)
	}
	defer release()
	rows, err := s.inv.SQL(ctx, id, args)
	switch {
	case err == nil:
		return okText(string(rows))
	case errors.Is(err, inventory.ErrWriteRefused):
		return fail(text + "; statements that write are refused here (setting agentdb.sql_writes)")
	}
	return s.fileError(id, err, text)
}

func (s *Server) agentVacuum(ctx context.Context, id agent.ID, _ string) reply {
	fragmentation, err := s.inv.Vacuum(ctx, id)
	if err != nil {
		return s.fileError(id, err, "Cannot vacuum database")
	}
	return vacuumReply(fragmentation)
}

func (s *Server) agentFragmentation(ctx context.Context, id agent.ID, _ string) reply {
	fragmentation, free, err := s.inv.Fragmentation(ctx, id)
	if err != nil {
		return s.fileError(id, err, "Cannot get database fragmentation")
	}
	return fragmentationReply(fragmentation, free)
}

// fileError returns the reply for an error of an agent's database. An unknown agent and a
// file that can't be opened have fixed replies; any other error gives "err " + text. File
// errors need no warning here, because the package inventory has logged them.
func (s *Server) fileError(id agent.ID, err error, text string) reply {
	switch {
	case errors.Is(err, inventory.ErrNoAgent):
		return reply(agentNotFound)
	case errors.Is(err, inventory.ErrOpen):
		return noDatabase(id)
	}
	return s.okOrFail(err, text)
}

func noDatabase(id agent.ID) reply {
	return fail(fmt.Sprintf("Couldn't open DB for agent %d", id))
}

func (s *Server) removeFile(ctx context.Context, id agent.ID, _ string) reply {
	if !s.inv.Exists(id) {
		return ok() // there is no file to remove
	}
	if done := s.inv.Remove(ctx, []agent.ID{id})[id]; done != inventory.Removed {
		return fail(string(done))
	}
	return ok()
}

// handleWazuhDB answers "wazuhdb VERB ..." (docs/internals/agentdb.md#other-actors).
func (s *Server) handleWazuhDB(ctx context.Context, rest string) reply {
	if name, _, found := cut(rest); found && name != "remove" {
		return fail("No agents id provided")
	}
	return s.actors["wazuhdb"].answer(ctx, 0, rest)
}

// removeFiles answers "wazuhdb remove ID ...", which deletes the databases of agents
// (docs/internals/agentdb.md#other-actors).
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

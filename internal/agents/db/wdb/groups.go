package wdb

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/cjson"
)

// hashLength is the number of hexadecimal digits in the hash of all agents' groups.
const hashLength = 40

func (s *Server) groups(ctx context.Context, _ string) reply {
	p, err := s.store.Groups(ctx)
	if p.More {
		p.More = false // clients can't ask for a next page of select-groups (docs/internals/agentdb.md#pages)
		s.groupsCut.Fail(s.o.Log, slog.LevelWarn, "The answer to 'global select-groups' is cut at 64 KiB, "+
			"so the program that asked misses the newest groups. Remove unused groups, or let it page with 'global sql'.")
	}
	return s.rows(p, err)
}

func (s *Server) findGroup(ctx context.Context, args string) reply {
	return s.rows(s.store.FindGroup(ctx, args))
}

func (s *Server) insertGroup(ctx context.Context, args string) reply {
	const refused = "Error inserting group in global.db."
	if agent.CheckNewGroupName(args) != nil {
		return fail(refused)
	}
	return s.okOrFail(s.store.InsertGroup(ctx, args), refused)
}

func (s *Server) deleteGroup(ctx context.Context, args string) reply {
	const failure = "Error deleting group in global.db."
	groupless, err := s.store.DeleteGroupAndCheck(ctx, args)
	if groupless && s.o.Release.Get().ReportsGrouplessAgents() {
		return fail(failure)
	}
	return s.okOrFail(err, failure)
}

func (s *Server) agentsOfGroup(ctx context.Context, args string) reply {
	w := words(args)
	switch {
	case len(w) == 0:
		return fail("Invalid arguments, group name not found.")
	case len(w) == 1 || w[1] != "last_id":
		return fail("Invalid arguments, 'last_id' not found.")
	case len(w) == 2:
		return fail("Invalid arguments, last agent id not found.")
	}
	after, _ := number(w[2])
	return s.rows(s.store.AgentsOfGroup(ctx, w[0], agentID(after)))
}

func (s *Server) distinctGroups(ctx context.Context, args string) reply {
	return s.rows(s.store.DistinctGroups(ctx, args))
}

func (s *Server) groupsIntegrity(ctx context.Context, args string) reply {
	if len(args) < hashLength {
		return fail(fmt.Sprintf("Hash hex-digest does not have the expected length. Expected (%d) got (%d)", hashLength, len(args)))
	}
	return s.rows(s.store.GroupsIntegrity(ctx, args[:hashLength]))
}

func (s *Server) recalculate(ctx context.Context, _ string) reply {
	return s.okOrFail(s.store.RecalculateGroupHashes(ctx), "Error recalculating group hash of agents in global.db")
}

// setGroups answers set-agent-groups, which changes the groups of agents
// (docs/internals/agentdb.md#set-agent-groups).
func (s *Server) setGroups(ctx context.Context, args string) reply {
	v, err := decode(args)
	if err != nil {
		return badJSON(args)
	}
	mode, data := v.Get("mode").Text(), v.Get("data")
	if !v.Get("mode").IsString() || !data.IsArray() {
		return fail("Invalid JSON data, missing required fields")
	}
	switch mode {
	case "override", "append", "empty_only", "remove":
	default:
		return fail("Invalid mode '" + mode + "' in set_agent_groups command")
	}
	change := agentdb.GroupChange{Mode: mode, Sync: "synced", Data: readGroups(data)}
	if sync := optionalText(v.Get("sync_status")); sync != nil {
		change.Sync = *sync
	}
	return s.okOrFail(s.store.SetGroups(ctx, change), "An error occurred during the set of the groups")
}

// readGroups parses the "data" list of set-agent-groups. A malformed element is marked
// Bad: it makes the reply an error, but the other elements are still applied.
func readGroups(data cjson.Value) []agentdb.AgentGroups {
	var all []agentdb.AgentGroups
	for element := range data.All() {
		id, list := element.Get("id"), element.Get("groups")
		one := agentdb.AgentGroups{Bad: !id.IsNumber() || !list.IsArray()}
		if id.IsNumber() {
			one.ID = agent.ID(id.Int())
		}
		if !one.Bad {
			for member := range list.All() {
				// An element that isn't a string becomes "", which SetGroups rejects as an
				// unknown group.
				one.Groups = append(one.Groups, member.Text())
			}
		}
		all = append(all, one)
	}
	return all
}

// syncGroups answers sync-agent-groups-get, which returns a page of agents with their
// groups (docs/internals/agentdb.md#sync-agent-groups-get).
func (s *Server) syncGroups(ctx context.Context, args string) reply {
	v, err := decode(args)
	if err != nil {
		return badJSON(args)
	}
	q := agentdb.GroupsQuery{Names: s.o.Release.Get().HasNamesWithGroups()}
	condition := v.Get("condition")
	q.Condition = condition.Text()
	good := !condition.Exists() || condition.IsString()
	count := func(name string) int64 {
		m := v.Get(name)
		good = good && (!m.Exists() || m.IsNumber() && m.Int() >= 0)
		return int64(m.Int())
	}
	flag := func(name string) bool {
		m := v.Get(name)
		good = good && (!m.Exists() || m.IsBool())
		return m.IsTrue()
	}
	q.LastID = agentID(count("last_id"))
	q.SetSynced, q.GlobalHash = flag("set_synced"), flag("get_global_hash")
	q.RegistrationDelta = count("agent_registration_delta")
	if !good {
		return fail("Invalid JSON data, invalid alternative fields data")
	}
	if known := q.Condition == "sync_status" || q.Condition == "all"; condition.Exists() && !known {
		return fail("Could not obtain a response from wdb_global_sync_agent_groups_get")
	}
	return s.rows(s.store.SyncGroups(ctx, q))
}

func (s *Server) syncInfo(ctx context.Context, args string) reply {
	var from *agent.ID
	if w := words(args); len(w) > 1 && w[0] == "last_id" {
		n, _ := number(w[1])
		id := agentID(n)
		from = &id
	}
	return s.rows(s.store.SyncInfo(ctx, from))
}

func (s *Server) setSyncInfo(ctx context.Context, args string) reply {
	err := s.store.SetRelayedInfo(ctx, []byte(args))
	switch {
	case errors.Is(err, agentdb.ErrSyntax):
		return badJSON(args)
	case errors.Is(err, agentdb.ErrLabelID):
		return fail("Cannot update labels due to invalid id.")
	}
	return s.done(err)
}

package agentdb

import (
	"context"
	"fmt"
	"slices"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/sqlitedb"
)

// The values of GroupChange.Mode (docs/internals/agentdb.md#set-agent-groups).
const (
	GroupsOverride  = "override"   // replace the agent's groups
	GroupsAppend    = "append"     // add the groups at the end
	GroupsEmptyOnly = "empty_only" // set the groups only if the agent has none
	GroupsRemove    = "remove"     // remove the groups; an agent left without any gets the default group
)

// AgentGroups is one agent's entry in a GroupChange.
type AgentGroups struct {
	ID agent.ID

	// Groups holds group names, ordered by priority. If the request's JSON had a value
	// other than a string here, the name is "", which SetGroups treats as an unknown
	// group.
	Groups []string

	// Bad marks an entry that couldn't be parsed. SetGroups skips it and returns
	// ErrSetGroups.
	Bad bool
}

// GroupChange changes the groups of one or more agents.
type GroupChange struct {
	Mode string // GroupsOverride, GroupsAppend, GroupsEmptyOnly or GroupsRemove
	Sync string // new group_sync_status of the agents: "synced" or "syncreq"
	Data []AgentGroups
}

// setBatch is the maximum number of agents whose groups are changed in one queued
// write. Larger changes are split into several writes.
const setBatch = 2048

// SetGroups changes the groups of agents. It returns ErrSetGroups if the change has an
// unknown group or agent, an invalid name, or more than agent.MaxGroups groups for one
// agent. In the last two cases that agent keeps its groups. The rest of the change is
// still applied (docs/internals/agentdb.md#set-agent-groups).
func (s *Store) SetGroups(ctx context.Context, change GroupChange) error {
	switch change.Mode {
	case GroupsOverride, GroupsAppend, GroupsEmptyOnly, GroupsRemove:
	default:
		return fmt.Errorf("%w: invalid mode %q", ErrSetGroups, change.Mode)
	}
	if change.Sync != synced && change.Sync != syncReq {
		return fmt.Errorf("%w: invalid sync_status %q", ErrSetGroups, change.Sync)
	}
	var failed error
	for part := range slices.Chunk(change.Data, setBatch) {
		var batchErr error
		err := s.writeGroups(ctx, func(t *tx) (err error) {
			if t.termOver {
				return ledger.ErrDeposed
			}
			g := newGroupWriter(t, change.Mode, change.Sync)
			for i := range part {
				if err := g.set(&part[i]); err != nil {
					return asQueryError(err)
				}
			}
			batchErr = g.failed
			return nil
		})
		if err != nil {
			return err
		}
		if failed == nil {
			failed = batchErr
		}
	}
	return failed
}

// groupWriter changes the groups of agents within a transaction.
type groupWriter struct {
	t          *tx
	mode, sync string
	failed     error // the first failure, wrapping ErrSetGroups

	ids   map[string]int64 // cached group ids; 0 for an unknown name
	names map[int64]string
	old   []relation // reused buffer
}

func newGroupWriter(t *tx, mode, sync string) *groupWriter {
	return &groupWriter{t: t, mode: mode, sync: sync, ids: map[string]int64{}, names: map[int64]string{}}
}

// fail records why an agent's change failed. Only the first failure is kept.
func (g *groupWriter) fail(id agent.ID, reason string) {
	if g.failed == nil {
		g.failed = fmt.Errorf("%w: agent %s: %s", ErrSetGroups, id, reason)
	}
}

// groupID returns a group's id, or 0 if the group doesn't exist.
func (g *groupWriter) groupID(name string) (int64, error) {
	n, ok := g.ids[name]
	if ok {
		return n, nil
	}
	n, _, err := findGroupID(g.t.c, name)
	if err != nil {
		return 0, err
	}
	g.ids[name] = n
	if n != 0 {
		g.names[n] = name
	}
	return n, nil
}

// name returns the name of the group with the given id.
func (g *groupWriter) name(number int64) (string, error) {
	name, ok := g.names[number]
	if ok {
		return name, nil
	}
	err := sqlitedb.Select(g.t.c, "SELECT name FROM `group` WHERE id = ?1", func(st *sqlitedb.Stmt) error {
		name = st.ColumnText(0)
		return nil
	}, number)
	g.names[number] = name
	return name, err
}

// set applies one agent's change. It returns only database errors; other failures go to
// g.fail.
func (g *groupWriter) set(a *AgentGroups) error {
	if a.Bad {
		g.fail(a.ID, "cannot be read")
		return nil
	}
	if _, ok := g.t.get(a.ID); !ok {
		if len(a.Groups) > 0 {
			g.fail(a.ID, "no such agent")
		}
		return nil
	}
	old, err := relationsOf(g.t.c, a.ID, g.old[:0])
	if err != nil {
		return err
	}
	g.old = old
	if g.mode == GroupsEmptyOnly && len(old) > 0 {
		return nil
	}
	now := slices.Clone(old)
	if g.mode == GroupsOverride {
		now = now[:0]
	}
	var missing bool
	if g.mode == GroupsRemove {
		now, missing, err = g.removeGroups(a, now)
	} else {
		if !g.validate(a, len(now)) {
			return nil
		}
		now, missing, err = g.addGroups(a.Groups, now)
	}
	if missing {
		g.fail(a.ID, "no such group")
	}
	if err != nil {
		return err
	}
	return g.replace(a.ID, old, now)
}

// validate reports whether the names in a.Groups are valid, and whether adding them
// leaves the agent with at most agent.MaxGroups groups. had is the number of groups
// that the agent keeps. If a check fails, validate records that with g.fail.
func (g *groupWriter) validate(a *AgentGroups, had int) bool {
	for _, name := range a.Groups {
		if name != "" && agent.CheckGroupName(name) != nil {
			g.fail(a.ID, "invalid group name")
			return false
		}
	}
	if had+len(a.Groups) > agent.MaxGroups {
		g.fail(a.ID, "too many groups")
		return false
	}
	return true
}

// addGroups appends the named groups to an agent's current memberships (now). A group
// that is already in the list moves to the end. missing is true if one of the groups
// doesn't exist.
func (g *groupWriter) addGroups(names []string, now []relation) (_ []relation, missing bool, err error) {
	next := int64(0)
	if n := len(now); n > 0 {
		next = now[n-1].priority + 1
	}
	missing, err = g.eachGroupID(names, func(number int64) error {
		now = append(removeGroup(now, number), relation{number, next})
		next++
		return nil
	})
	return now, missing, err
}

// removeGroups removes the named groups from the membership list "now", one by one.
// Whenever the list becomes empty, the default group is added to it.
func (g *groupWriter) removeGroups(a *AgentGroups, now []relation) (_ []relation, missing bool, err error) {
	missing, err = g.eachGroupID(a.Groups, func(number int64) (err error) {
		now, err = g.orDefault(a.ID, removeGroup(now, number))
		return err
	})
	return now, missing, err
}

// eachGroupID calls the function do with the id of each named group. It skips groups
// that don't exist, and then returns missing = true.
func (g *groupWriter) eachGroupID(names []string, do func(number int64) error) (missing bool, err error) {
	for _, name := range names {
		number, err := g.groupID(name)
		if err != nil {
			return missing, err
		}
		if number == 0 {
			missing = true
			continue
		}
		if err := do(number); err != nil {
			return missing, err
		}
	}
	return missing, nil
}

// removeGroup deletes one group from a list of memberships.
func removeGroup(now []relation, group int64) []relation {
	return slices.DeleteFunc(now, func(r relation) bool { return r.group == group })
}

// orDefault returns the given memberships or, if there are none, a membership in the
// default group.
func (g *groupWriter) orDefault(id agent.ID, now []relation) ([]relation, error) {
	if len(now) > 0 {
		return now, nil
	}
	number, err := g.groupID(agent.DefaultGroup)
	if err != nil {
		return nil, err
	}
	if number == 0 {
		g.fail(id, "there is no default group")
		return now, nil
	}
	return append(now, relation{number, 0}), nil
}

// replace writes the difference between an agent's old and new memberships, and updates
// its group columns.
func (g *groupWriter) replace(id agent.ID, old, now []relation) error {
	for _, r := range old {
		if !slices.Contains(now, r) {
			if err := g.t.deleteRelation(id, r.group); err != nil {
				return err
			}
		}
	}
	for _, r := range now {
		if !slices.Contains(old, r) {
			if err := g.t.insertRelation(id, r); err != nil {
				return err
			}
		}
	}
	names := make([]string, len(now))
	for i, r := range now {
		var err error
		if names[i], err = g.name(r.group); err != nil {
			return err
		}
	}
	return g.t.writeGroupText(id, agent.GroupsText(names), g.sync)
}

func (t *tx) insertRelation(id agent.ID, r relation) error {
	return t.execInts("INSERT INTO belongs (id_agent, id_group, priority) VALUES (?1, ?2, ?3)", int64(id), r.group, r.priority)
}

func (t *tx) deleteRelation(id agent.ID, group int64) error {
	return t.execInts("DELETE FROM belongs WHERE id_agent = ?1 AND id_group = ?2", int64(id), group)
}

// execInts runs a statement with integer parameters. Unlike exec, it doesn't wrap
// SQLite's error.
func (t *tx) execInts(query string, numbers ...int64) error {
	st, err := t.c.Prepare(query)
	if err != nil {
		return err
	}
	for i, n := range numbers {
		st.BindInt64(i+1, n)
	}
	_, err = st.Step()
	return err
}

// DeleteGroup removes a group. Members that had no other group get the default group.
// On a cluster's master, the members' groups are then sent to the workers. An unknown
// group is not an error. For the default group it returns ErrDefaultGroup.
//
// Members are removed in batches, and the group itself with the last batch. A crash in
// between leaves the group with fewer members.
func (s *Store) DeleteGroup(ctx context.Context, name string) error {
	_, err := s.DeleteGroupAndCheck(ctx, name)
	return err
}

// DeleteGroupAndCheck is like DeleteGroup, and also reports whether a member is left
// without any group because the default group doesn't exist.
func (s *Store) DeleteGroupAndCheck(ctx context.Context, name string) (groupless bool, err error) {
	if name == agent.DefaultGroup {
		return false, ErrDefaultGroup
	}
	sync := synced
	if s.master.Load() {
		sync = syncReq
	}
	for more := true; more; {
		err := s.writeGroups(ctx, func(t *tx) (err error) {
			g := newGroupWriter(t, GroupsRemove, sync)
			more, err = t.shrinkGroup(name, g)
			groupless = groupless || g.failed != nil
			return asQueryError(err)
		})
		if err != nil {
			return false, err
		}
	}
	return groupless, nil
}

// shrinkGroup removes up to setBatch members from a group, and deletes the group if
// none are left.
func (t *tx) shrinkGroup(name string, g *groupWriter) (more bool, err error) {
	group, ok, err := findGroupID(t.c, name)
	if err != nil || !ok {
		return false, err
	}
	var members []agent.ID
	err = sqlitedb.Select(t.c, "SELECT id_agent FROM belongs WHERE id_group = ?1 LIMIT ?2", func(st *sqlitedb.Stmt) error {
		members = append(members, agent.ID(st.ColumnInt64(0)))
		return nil
	}, group, setBatch)
	if err != nil {
		return false, err
	}
	for _, id := range members {
		old, err := relationsOf(t.c, id, g.old[:0])
		if err != nil {
			return false, err
		}
		g.old = old
		now := make([]relation, 0, len(old))
		for _, r := range old {
			if r.group != group {
				now = append(now, r)
			}
		}
		if now, err = g.orDefault(id, now); err != nil {
			return false, err
		}
		if err := g.replace(id, old, now); err != nil {
			return false, err
		}
	}
	if len(members) == setBatch {
		return true, nil
	}
	if err := t.exec("DELETE FROM `group` WHERE id = ?1", group); err != nil {
		return false, err
	}
	t.noteGroup(name, false)
	t.lists = nil // the cached lists may hold the deleted group's id
	return false, nil
}

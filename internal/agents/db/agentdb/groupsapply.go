package agentdb

import (
	"context"
	"fmt"
	"slices"

	"testudo/internal/installation/agent"
)

// groupList is a list of group names in a message from the master. Agents with the same
// list share one groupList.
type groupList struct {
	names []string
	bad   string // why the list is invalid; "" if it is valid

	// The method resolve sets the fields below. They are valid for one transaction
	// only.
	resolved  bool
	relations []relation
	missing   bool // one of the groups doesn't exist
	text      string
	hash      string // hash of text
}

// assignment is one agent's entry in a message from the master.
type assignment struct {
	id   agent.ID
	list *groupList // nil if the entry is malformed
}

// maxLists is how many distinct group lists are cached while parsing one message.
// Further lists are parsed again for each agent.
const maxLists = 16384

// SetSyncGroups applies the group assignments that a master sends, a JSON array of
// {"id":1,"groups":["default"]}. It marks the agents' groups as synced and skips agents
// that have these groups already. Like SetGroups, it returns ErrSetGroups if some
// assignments failed. If list is not a JSON array, it changes nothing and returns
// ErrSyntax.
func (s *Store) SetSyncGroups(ctx context.Context, list []byte) error {
	all, err := readAssignments(string(list))
	if err != nil {
		return err
	}
	s.roster.forgetWaiting() // the waiting memberships are from an earlier master
	var failed error
	for part := range slices.Chunk(all, relationBatch) {
		var batchErr error
		err := s.write(ctx, false, func(t *tx) (err error) {
			batchErr, err = t.assign(part)
			return asQueryError(err)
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

// readAssignments parses the argument of SetSyncGroups.
func readAssignments(text string) ([]assignment, error) {
	sc := newScanner(text)
	known := map[string]*groupList{}
	var all []assignment
	for sc.Enter('['); sc.More(']'); {
		all = append(all, sc.assignment(known))
	}
	if sc.End() != nil {
		return nil, fmt.Errorf("list of groups: %w", ErrSyntax)
	}
	return all, nil
}

// assignment parses one element. known caches parsed group lists by their JSON text.
func (s *scanner) assignment(known map[string]*groupList) (a assignment) {
	if s.Peek() != '{' {
		s.Skip(maxDepth - 1)
		return a
	}
	numeric := false
	for s.Enter('{'); s.More('}'); {
		switch name := s.Key(); {
		case name == "id" && !numeric:
			v := s.value(maxDepth - 2)
			a.id, numeric = agent.ID(v.number), v.kind == number
		case name == "groups" && a.list == nil && s.Peek() == '[':
			list := s.Value(maxDepth - 2)
			if a.list = known[list]; a.list == nil {
				a.list = readGroupList(list)
				if len(known) < maxLists {
					known[list] = a.list
				}
			}
		default:
			s.Skip(maxDepth - 2)
		}
	}
	if !numeric {
		a.list = nil
	}
	return a
}

// readGroupList reads an array of group names.
func readGroupList(text string) *groupList {
	l := &groupList{}
	s := newScanner(text)
	for s.Enter('['); s.More(']'); {
		v := s.value(maxDepth - 1)
		// A value that isn't a string becomes "" and fails like an unknown group.
		l.names = append(l.names, v.text)
		if v.text != "" && agent.CheckGroupName(v.text) != nil {
			l.bad = "invalid group name"
		}
	}
	if len(l.names) > agent.MaxGroups {
		l.bad = "too many groups"
	}
	return l
}

// assign applies a batch of assignments. failed describes the first assignment that was
// rejected; err is a database error.
func (t *tx) assign(part []assignment) (failed, err error) {
	g := newGroupWriter(t, GroupsOverride, synced)
	ids := make([]agent.ID, 0, len(part))
	good := make([]assignment, 0, len(part))
	for _, a := range part {
		switch _, known := t.get(a.id); {
		case a.list == nil:
			g.fail(a.id, "cannot be read")
		case !known:
			if len(a.list.names) > 0 {
				g.fail(a.id, "no such agent")
			}
		case a.list.bad != "":
			g.fail(a.id, a.list.bad)
		default:
			a.list.resolved = false // group ids looked up in an earlier transaction may be stale
			good = append(good, a)
			ids = append(ids, a.id)
		}
	}
	if !isAscending(ids) {
		for i := range good {
			if err := g.assignAlone(good[i : i+1]); err != nil {
				return g.failed, err
			}
		}
		return g.failed, nil
	}
	err = g.assignAll(good, ids)
	return g.failed, err
}

func isAscending(ids []agent.ID) bool {
	for i := 1; i < len(ids); i++ {
		if ids[i] <= ids[i-1] {
			return false
		}
	}
	return true
}

func (g *groupWriter) assignAlone(one []assignment) error {
	return g.assignAll(one, []agent.ID{one[0].id})
}

// assignAll applies assignments whose ids are ascending.
func (g *groupWriter) assignAll(all []assignment, ids []agent.ID) error {
	type change struct {
		assignment
		old []relation
	}
	changes := make([]change, 0, len(all))
	buf := make([]relation, 0, 2*len(all))
	i := 0
	err := eachRelations(g.t.c, ids, func(id agent.ID, of []relation) error {
		a := all[i]
		i++
		if err := g.resolve(a.list); err != nil {
			return err
		}
		if a.list.missing {
			g.fail(id, "no such group")
		}
		if r, _ := g.t.get(id); !r.groupsPending && r.group == a.list.text && r.grouped == (r.group != "") && sameGroups(of, a.list.relations) {
			return nil
		}
		from := len(buf)
		buf = append(buf, of...)
		changes = append(changes, change{a, buf[from:len(buf):len(buf)]})
		return nil
	})
	if err != nil {
		return err
	}
	for _, c := range changes {
		if err := g.reassign(c.id, c.old, c.list); err != nil {
			return err
		}
	}
	return nil
}

// sameGroups reports whether a and b have the same groups in the same order, ignoring
// gaps in the priorities.
func sameGroups(a, b []relation) bool {
	return slices.EqualFunc(a, b, func(a, b relation) bool { return a.group == b.group })
}

// resolve looks up the ids of the list's groups in the current transaction.
func (g *groupWriter) resolve(l *groupList) error {
	if l.resolved {
		return nil
	}
	now, missing, err := g.addGroups(l.names, l.relations[:0])
	if err != nil {
		return err
	}
	names := make([]string, len(now))
	for i, r := range now {
		names[i] = g.names[r.group]
	}
	l.relations, l.missing, l.text, l.resolved = now, missing, agent.GroupsText(names), true
	l.hash = agent.GroupHash(l.text)
	return nil
}

// reassign changes an agent's group memberships from old to those in l. It writes only
// the rows that differ.
func (g *groupWriter) reassign(id agent.ID, old []relation, l *groupList) error {
	for _, r := range old {
		if slices.Contains(l.relations, r) {
			continue
		}
		// If a group that the agent is joining takes this group's position (priority)
		// in the agent's list, change the row with one UPDATE instead of a DELETE and
		// an INSERT.
		i := slices.IndexFunc(l.relations, func(n relation) bool { return n.priority == r.priority })
		var err error
		if i >= 0 && !slices.ContainsFunc(old, func(o relation) bool { return o.group == l.relations[i].group }) {
			err = g.t.changeRelation(id, l.relations[i])
		} else {
			err = g.t.deleteRelation(id, r.group)
		}
		if err != nil {
			return err
		}
	}
	for _, r := range l.relations {
		if slices.ContainsFunc(old, func(o relation) bool {
			return o == r || o.priority == r.priority &&
				!slices.ContainsFunc(old, func(o relation) bool { return o.group == r.group })
		}) {
			continue // the row is unchanged, or the loop above has already updated it
		}
		if err := g.t.insertRelation(id, r); err != nil {
			return err
		}
	}
	return g.t.writeGroupText(id, l.text, g.sync)
}

// changeRelation puts r.group at position r.priority in an agent's group list,
// replacing the group that was there.
func (t *tx) changeRelation(id agent.ID, r relation) error {
	return t.execInts("UPDATE belongs SET id_group = ?2 WHERE id_agent = ?1 AND priority = ?3", int64(id), r.group, r.priority)
}

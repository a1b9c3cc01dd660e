package agentdb

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path"
	"slices"
	"syscall"

	"testudo/internal/agents/db/agentrecord"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/groupbatch"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/setdiff"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/sqlitedb"
)

const (
	groupDirMode = 0o770
)

// adopt makes the database match the ledger's groups and memberships. If the ledger
// has no groups yet, adopt imports the database's groups into it instead. It must run
// inside runExclusive.
func (s *Store) adopt(ctx context.Context, lease ledger.Lease) error {
	var own groupTables
	imported := ledger.IsImported(lease, ledger.Members)
	err := s.read(ctx, func(c *sqlitedb.Conn) (err error) {
		if !imported {
			own, err = readGroupTables(c)
			return err
		}
		names, err := readGroupNames(c)
		own.names = sorted.Strings(maps.Values(names))
		return err
	})
	if err != nil {
		return err
	}
	if !imported {
		return importGroups(ctx, lease, own)
	}
	if err := s.commitNewGroups(ctx, lease, own.names); err != nil {
		return err
	}
	var used map[string]bool
	o := &op{fn: func(t *tx) (err error) {
		used, err = t.adoptGroups(lease, own.names)
		return asQueryError(err)
	}}
	s.commit(ctx, []*op{o})
	if o.err != nil {
		return o.err
	}
	s.roster.setConsistent(true)
	return s.makeGroupDirs(lease, used)
}

// importGroups copies the database's groups and memberships into the ledger. It imports the
// memberships last, because adopt checks only them to see if the import is complete.
func importGroups(ctx context.Context, lease ledger.Lease, own groupTables) error {
	groups := make([]ledger.Record, 0, len(own.names))
	for _, name := range own.names {
		groups = append(groups, agentrecord.PutGroup(name).Record)
	}
	if err := ledger.Import(ctx, lease, ledger.Groups, groups); err != nil {
		return err
	}
	members := make([]ledger.Record, 0, len(own.members))
	for _, id := range slices.Sorted(maps.Keys(own.members)) {
		members = append(members, agentrecord.SetGroups(id, own.members[id]).Record)
	}
	return ledger.Import(ctx, lease, ledger.Members, members)
}

// commitNewGroups adds the named groups to the ledger if it lacks them although they have a
// directory. That happens if the previous master stopped after replicating a new group's
// directory but before committing the group. An empty directory was never replicated: it is
// left from a group that another master has deleted, so commitNewGroups removes it.
func (s *Store) commitNewGroups(ctx context.Context, lease ledger.Lease, names []string) error {
	var changes []ledger.Change
	for _, name := range names {
		if _, known := lease.Get(ledger.Groups, name); known {
			continue
		}
		if name != agent.DefaultGroup && syscall.Rmdir(s.groupDir(name)) == nil {
			s.log.Info("Removed the empty directory of a group that the cluster doesn't have.", "group", name)
		}
		if _, err := os.Stat(s.groupDir(name)); err == nil || name == agent.DefaultGroup {
			changes = append(changes, agentrecord.PutGroup(name))
			if s.o.NewGroup != nil && name != agent.DefaultGroup {
				s.o.NewGroup(ctx, name)
			}
		}
	}
	if len(changes) == 0 {
		return nil
	}
	return lease.Commit(ctx, changes...)
}

func (s *Store) groupDir(name string) string { return s.homePath(path.Join(layout.SharedDir, name)) }

// adoptGroups makes the groups and all agents' memberships match the ledger. It reads only the
// agents in the buckets whose sums differ. names lists the database's groups, sorted. It returns
// the groups that have members.
func (t *tx) adoptGroups(lease ledger.Lease, names []string) (used map[string]bool, err error) {
	ids, others := t.s.roster.differingFrom(t.s.ledgerMembers.Of(lease))
	used, lists := map[string]bool{}, map[string]*groupList{}
	listOf := func(text string) *groupList {
		if lists[text] == nil {
			lists[text] = &groupList{names: agentrecord.GroupNames(text)}
			for _, name := range lists[text].names {
				used[name] = true
			}
		}
		return lists[text]
	}
	for _, text := range others {
		listOf(text)
	}
	all := make([]assignment, len(ids))
	for i, id := range ids {
		all[i] = assignment{id, listOf(agentrecord.Groups(lease, id))}
	}
	wanted := maps.Clone(used)
	for r := range lease.All(ledger.Groups) {
		if agent.CheckGroupName(r.Key) == nil {
			wanted[r.Key] = true
		}
	}
	missing := slices.DeleteFunc(sorted.Keys(wanted), func(name string) bool {
		_, exists := slices.BinarySearch(names, name)
		return exists
	})
	if err := t.insertMissingGroups(missing); err != nil {
		return nil, err
	}
	for part := range slices.Chunk(all, relationBatch) {
		if failed, err := t.assign(part); failed != nil || err != nil {
			return nil, errors.Join(failed, err)
		}
	}
	return used, t.deleteGroupsExcept(wanted)
}

// differingFrom returns the agents whose memberships may differ from those with the given sums,
// and the distinct group lists of all other agents.
func (r *roster) differingFrom(theirs *setdiff.Table) (ids []agent.ID, others []string) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	scope := groupbatch.Scope{Buckets: groupbatch.BucketsOf(r.sums.Differing(theirs)), Last: groupbatch.LastID}
	for i := 0; r.inconsistent && i < len(scope.Buckets); i++ {
		scope.Buckets[i] = 0xff
	}
	selected := map[string]int{}
	for id := range r.inScope(&scope) {
		ids = append(ids, id)
		selected[r.groupsOf(id)]++
	}
	for text, agents := range r.groupLists() {
		if agents > selected[text] {
			others = append(others, text)
		}
	}
	return ids, others
}

// deleteGroupsExcept deletes the groups that aren't in wanted. They must have no members.
func (t *tx) deleteGroupsExcept(wanted map[string]bool) error {
	names, err := readGroupNames(t.c)
	if err != nil {
		return err
	}
	for number, name := range names {
		if wanted[name] {
			continue
		}
		if err := t.exec("DELETE FROM `group` WHERE id = ?1", number); err != nil {
			return err
		}
	}
	return nil
}

// makeGroupDirs creates the missing directories of the ledger's groups that have members. A
// group's directory is replicated a moment after the group and its first members, so a
// failover can lose it. Without a directory, the group and its memberships would be
// deleted.
func (s *Store) makeGroupDirs(lease ledger.Lease, used map[string]bool) error {
	for name := range used {
		if _, exists := lease.Get(ledger.Groups, name); !exists {
			continue // the group was deleted while an agent was enrolling into it
		}
		if _, err := os.Stat(s.groupDir(name)); !errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err := fileowner.MkdirAll(s.groupDir(name), groupDirMode); err != nil {
			return err
		}
		s.log.Warn("A group has members but no replicated files; its directory is created empty.", slog.String("group", name))
	}
	return nil
}

// adoptAfterRestore gives a restored database the ledger's groups, if this is an elected
// master. It must run inside runExclusive.
func (s *Store) adoptAfterRestore(ctx context.Context) error {
	lease, _ := s.lease()
	if lease == nil {
		return nil
	}
	if err := s.adopt(ctx, lease); err != nil {
		return resign(lease, err)
	}
	s.adoptedSignal.notify()
	s.log.Warn("Groups and memberships are replicated, so the backup's are not restored; 'testudo restore FILE --cluster' restores them from the archive of a whole node.")
	return nil
}

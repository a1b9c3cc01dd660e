package agentdb

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"testudo/internal/agents/db/agentrecord"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/sqlitedb"
)

// An elected master changes groups in three steps: it makes the change in an SQLite
// transaction, commits the result to the ledger, and then commits the transaction. Other
// operations never share that transaction, so keep-alives still succeed if the ledger
// fails.

// ErrReplicated is returned by SQL on an elected master for a statement that would change
// groups or memberships, because the other masters wouldn't get the change.
var ErrReplicated = errors.New("groups are replicated and can't be changed with SQL; use the API or 'testudo agents groups AGENT'")

// writeGroups is like write with durable set, for an operation that may change groups or
// memberships. fn must call t.noteGroup for each group that it inserts or deletes. An
// elected master always commits to the ledger before it returns fn's result.
func (s *Store) writeGroups(ctx context.Context, fn func(*tx) error) error {
	return s.submit(ctx, &op{fn: fn, durable: true, replicated: true})
}

// groupsLast moves the operations that change groups to the end of the batch, so that they
// can share one commit to the ledger. It does so only on an elected master.
func (s *Store) groupsLast(batch []*op) {
	if lease, _ := s.lease(); lease == nil {
		return
	}
	rank := func(o *op) int {
		if o.replicated {
			return 1
		}
		return 0
	}
	slices.SortStableFunc(batch, func(a, b *op) int { return cmp.Compare(rank(a), rank(b)) })
}

// noteGroup records that the transaction has inserted or deleted a group.
func (t *tx) noteGroup(name string, exists bool) {
	switch {
	case t.lease == nil:
	case exists:
		t.groupRows = append(t.groupRows, agentrecord.PutGroup(name))
	default:
		t.groupRows = append(t.groupRows, ledger.Delete(ledger.Groups, name))
	}
}

// replicate commits the transaction's changes of groups and memberships to the ledger.
func (t *tx) replicate(ctx context.Context) error {
	changes := t.groupRows
	for _, id := range slices.Sorted(maps.Keys(t.changed)) {
		r, _ := t.get(id) // for a deleted agent, r.group is empty
		if r.group != agentrecord.Groups(t.lease, id) {
			changes = append(changes, agentrecord.SetGroups(id, r.group))
		}
	}
	return t.lease.Commit(ctx, changes...)
}

// resign ends this node's term as master. Call it if the database can't store groups that
// the ledger already has. It returns an error that wraps ledger.ErrDeposed.
func resign(lease ledger.Lease, cause error) error {
	cause = fmt.Errorf("write groups to the agent database: %w", cause)
	lease.Resign(cause)
	return fmt.Errorf("%w (%s)", ledger.ErrDeposed, cause.Error())
}

// assignCommitted gives a newly inserted agent the groups that the ledger has for it. The
// key store has committed these groups together with the agent's key.
func (t *tx) assignCommitted(id agent.ID) error {
	if t.lease == nil {
		return nil
	}
	names := agentrecord.GroupNames(agentrecord.Groups(t.lease, id))
	if len(names) == 0 {
		return nil
	}
	err := t.insertMissingGroups(names)
	if err == nil {
		err = newGroupWriter(t, GroupsOverride, syncReq).set(&AgentGroups{ID: id, Groups: names})
	}
	if err != nil {
		return resign(t.lease, err)
	}
	return nil
}

func (t *tx) insertMissingGroups(names []string) error {
	for _, name := range names {
		if err := t.exec(insertMissingGroup, name); err != nil {
			return err
		}
	}
	return nil
}

// groupTables is the part of the database that is replicated.
type groupTables struct {
	names   []string            // the groups, sorted
	members map[agent.ID]string // the agent.GroupsText of each agent that has groups
}

func readGroupTables(c *sqlitedb.Conn) (groupTables, error) {
	names, err := readGroupNames(c)
	if err != nil {
		return groupTables{}, err
	}
	g := groupTables{names: sorted.Strings(maps.Values(names)), members: map[agent.ID]string{}}
	err = sqlitedb.Select(c, "SELECT id_agent, id_group FROM belongs ORDER BY id_agent, priority", func(st *sqlitedb.Stmt) error {
		id, text := agent.ID(st.ColumnInt64(0)), names[st.ColumnInt64(1)]
		if earlier, ok := g.members[id]; ok {
			text = agent.GroupsText([]string{earlier, text})
		}
		g.members[id] = text
		return nil
	})
	return g, err
}

// keepingGroups calls write and, on an elected master, checks that it has left groups and
// memberships unchanged. If not, it returns ErrReplicated, and the caller must roll the
// transaction back.
func (s *Store) keepingGroups(c *sqlitedb.Conn, write func(*sqlitedb.Conn) error) error {
	if lease, _ := s.lease(); lease == nil {
		return write(c)
	}
	before, err := readGroupTables(c)
	if err != nil {
		return err
	}
	if err := write(c); err != nil {
		return err
	}
	after, err := readGroupTables(c)
	if err == nil && (!slices.Equal(before.names, after.names) || !maps.Equal(before.members, after.members)) {
		return ErrReplicated
	}
	return err
}

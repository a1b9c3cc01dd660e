// Package enroldb writes and deletes the database rows of the agents that the registrar enrols
// and removes. The agent database can be embedded or external.
package enroldb

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path"
	"slices"
	"strings"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/db/inventory"
	"testudo/internal/agents/db/wdb"
	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/registrar"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
)

// agentTable is the part of the agent database, embedded or external, that enrolment
// uses.
type agentTable interface {
	AgentInfo(ctx context.Context, id agent.ID) (agentdb.Page, error)
	InsertAgent(ctx context.Context, a agentdb.NewAgent) error
	DeleteAgent(ctx context.Context, id agent.ID) error
	SetGroups(ctx context.Context, change agentdb.GroupChange) error
	GroupNames(ctx context.Context) ([]string, error)
	InsertGroup(ctx context.Context, name string) error
}

// embeddedTable is the agentTable of this node's own database.
type embeddedTable struct {
	agentTable
	store *agentdb.Store
}

// DeleteAgent deletes the row of an agent whose key the registrar has removed.
func (t embeddedTable) DeleteAgent(ctx context.Context, id agent.ID) error {
	return t.store.DeleteRemovedAgent(ctx, id)
}

// agents implements registrar.Agents on top of an agentTable.
type agents struct {
	table agentTable
	home  confine.Dir
	log   *slog.Logger
	// removeInventory removes an agent's inventory database. A missing database is no error.
	removeInventory func(ctx context.Context, id agent.ID) error
	// removeOrphan is like removeInventory, but does nothing if the agent is registered. It
	// may be nil.
	removeOrphan func(ctx context.Context, id agent.ID) (bool, error)
}

// Embedded returns the registrar's access to this node's own agent database.
func Embedded(store *agentdb.Store, own *inventory.Store, home confine.Dir, log *slog.Logger) registrar.Agents {
	remove := func(ctx context.Context, id agent.ID) error { return RemoveInventory(ctx, own, id) }
	return agents{table: embeddedTable{store, store}, home: home, log: log, removeInventory: remove, removeOrphan: own.RemoveOrphan}
}

// External returns a registrar.Agents that uses the database of an external wazuh-db.
func External(db *wdb.External, home confine.Dir, log *slog.Logger) registrar.Agents {
	remove := func(ctx context.Context, id agent.ID) error { return db.RemoveFiles(ctx, []agent.ID{id}) }
	return agents{table: db, home: home, log: log, removeInventory: remove}
}

// RemoveInventory removes an agent's inventory database. Most agents have none.
func RemoveInventory(ctx context.Context, own *inventory.Store, id agent.ID) error {
	if r := own.Remove(ctx, []agent.ID{id})[id]; r == inventory.CannotClose {
		return fmt.Errorf("remove the database of agent %v: %s", id, r)
	}
	return nil
}

// agentRow holds the columns of an agent that enrolment reads.
type agentRow struct {
	Name           string       `json:"name"`
	Key            string       `json:"internal_key"`
	Status         agent.Status `json:"connection_status"`
	DisconnectedAt int64        `json:"disconnection_time"`
	AddedAt        int64        `json:"date_add"`
}

func (e agents) readRow(ctx context.Context, id agent.ID) (r agentRow, exists bool, err error) {
	page, err := e.table.AgentInfo(ctx, id)
	if err != nil {
		return r, false, err
	}
	var rows []agentRow
	if err := json.Unmarshal(page.JSON, &rows); err != nil {
		return r, false, fmt.Errorf("the answer of the agent database is not a list of rows: %w", err)
	}
	if len(rows) == 0 {
		return r, false, nil
	}
	return rows[0], true, nil
}

// State implements registrar.Agents.
func (e agents) State(ctx context.Context, id agent.ID) (enrolment.Existing, error) {
	r, exists, err := e.readRow(ctx, id)
	if err != nil || !exists {
		return enrolment.Existing{}, err
	}
	return enrolment.Existing{Known: true, Status: r.Status, DisconnectedAt: r.DisconnectedAt, AddedAt: r.AddedAt}, nil
}

// Insert implements registrar.Agents.
func (e agents) Insert(ctx context.Context, a registrar.NewAgent) error {
	if e.removeOrphan != nil {
		if _, err := e.removeOrphan(ctx, a.ID); err != nil {
			return fmt.Errorf("remove the database of an earlier agent %v: %w", a.ID, err)
		}
	}
	if a.Committed {
		a.Groups = nil // skip the groups: the database copies them from the ledger, which saves a commit
	}
	secret := a.Key.Reveal()
	row := agentdb.NewAgent{ID: a.ID, Name: a.Name, DateAdd: a.Added, RegisterIP: &a.RegisterIP, InternalKey: &secret}
	if len(a.Groups) > 0 {
		text := strings.Join(a.Groups, ",")
		row.Group = &text
	}
	if err := e.table.InsertAgent(ctx, row); err != nil {
		if err = e.checkFailedInsert(ctx, row, err); err != nil {
			return fmt.Errorf("insert agent %v: %w", a.ID, err)
		}
	}
	if len(a.Groups) == 0 {
		return nil
	}
	if err := e.setGroups(ctx, a); err != nil {
		return fmt.Errorf("put agent %v into its groups: %w", a.ID, err)
	}
	return nil
}

// checkFailedInsert handles a failed insert. It returns nil if an earlier attempt has already
// inserted the same agent, and registrar.ErrRefused if another agent has the id.
func (e agents) checkFailedInsert(ctx context.Context, want agentdb.NewAgent, cause error) error {
	if !isDatabaseReply(cause) {
		return cause
	}
	r, exists, err := e.readRow(ctx, want.ID)
	switch {
	case err != nil || !exists:
		return cause
	case r.Name == want.Name && r.Key == *want.InternalKey:
		return nil
	}
	return fmt.Errorf("%w: %w", registrar.ErrRefused, cause)
}

// isDatabaseReply reports whether err is a reply of the database, as opposed to a failure to
// reach it.
func isDatabaseReply(err error) bool {
	if _, refused := wdb.Refusal(err); refused {
		return true
	}
	return errors.As(err, new(*agentdb.QueryError))
}

// setGroups assigns an agent to its groups. That fails if a group's directory is so new
// that the group has no database row yet. In that case setGroups inserts the missing
// groups, skipping invalid names, and tries once more.
func (e agents) setGroups(ctx context.Context, a registrar.NewAgent) error {
	change := agentdb.GroupChange{
		Mode: agentdb.GroupsOverride, Sync: a.GroupSync, Data: []agentdb.AgentGroups{{ID: a.ID, Groups: a.Groups}},
	}
	err := e.table.SetGroups(ctx, change)
	if !errors.Is(err, agentdb.ErrSetGroups) {
		return err
	}
	if addErr := e.addGroups(ctx, a.Groups); addErr != nil {
		return addErr
	}
	if err = e.table.SetGroups(ctx, change); errors.Is(err, agentdb.ErrSetGroups) {
		return fmt.Errorf("%w: %w", registrar.ErrRefused, err)
	}
	return err
}

func (e agents) addGroups(ctx context.Context, names []string) error {
	known, err := e.table.GroupNames(ctx)
	if err != nil {
		return err
	}
	for _, name := range names {
		if slices.Contains(known, name) || agent.CheckGroupName(name) != nil {
			continue
		}
		if err := e.table.InsertGroup(ctx, name); err != nil && !isDatabaseReply(err) {
			return err
		}
	}
	return nil
}

// Delete implements registrar.Agents. It fails only if the row can't be deleted;
// leftover files are harmless and only logged.
func (e agents) Delete(ctx context.Context, id agent.ID, name string) error {
	if id == agent.Manager {
		return nil // id 000 in client.keys: keep the row, which is the manager's own
	}
	if err := e.table.DeleteAgent(ctx, id); err != nil {
		return fmt.Errorf("delete agent %v: %w", id, err)
	}
	errs := []error{e.removeInventory(ctx, id), e.home.Remove(path.Join(layout.CountersDir, id.String()))}
	if dir, ok := agent.DiffDir(name); ok {
		errs = append(errs, e.home.RemoveAll(dir))
	}
	for _, err := range errs {
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			e.log.Warn("Can't delete some files of a removed agent.", slog.String("agent", id.String()), slog.Any("error", err))
		}
	}
	return nil
}

package coveragewatch

import (
	"context"
	"encoding/json"
	"slices"

	"testudo/internal/analysis/coverage"
	"testudo/internal/analysis/coverage/eventtype"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/sorted"
)

func keyOf(group string, kind eventtype.Kind) string { return group + "/" + string(kind) }

// loadAcceptances returns the stored acceptances, by group and kind.
func (m *Master) loadAcceptances(ctx context.Context) ([]coverage.Acceptance, error) {
	records, err := m.Tables.Store(AcceptedTable).Load(ctx)
	stored := ledger.DecodeJSON[storedAcceptance](records)
	all := make([]coverage.Acceptance, 0, len(stored))
	for _, key := range sorted.Keys(stored) {
		all = append(all, stored[key].Acceptance)
	}
	return all, err
}

// acceptances returns the acceptances of the groups that exist.
func (m *Master) acceptances(ctx context.Context) ([]coverage.Acceptance, error) {
	all, err := m.loadAcceptances(ctx)
	if err != nil || len(all) == 0 {
		return all, err
	}
	groups, err := m.Agents.GroupNames()
	return slices.DeleteFunc(all, func(a coverage.Acceptance) bool { return !slices.Contains(groups, a.Group) }), err
}

// accept stores an acceptance, in place of an earlier one for its group and kind.
func (m *Master) accept(ctx context.Context, a coverage.Acceptance) error {
	m.accepting.Lock()
	defer m.accepting.Unlock()
	if err := m.checkGroup(a.Group); err != nil {
		return err
	}
	store := m.Tables.Store(AcceptedTable)
	if _, err := store.Load(ctx); err != nil {
		return err
	}
	value, err := json.Marshal(storedAcceptance{Version: version, Acceptance: a})
	if err != nil {
		return err
	}
	return store.Commit(ctx, ledger.Records{keyOf(a.Group, a.Kind): value})
}

func (m *Master) checkGroup(name string) error {
	groups, err := m.Agents.GroupNames()
	if err == nil && !slices.Contains(groups, name) {
		return errcode.New(errcode.GroupAbsent, name)
	}
	return err
}

// forget deletes and returns the acceptances that meet a condition. The caller holds m.accepting.
func (m *Master) forget(ctx context.Context, isGone func(coverage.Acceptance) bool) (gone []coverage.Acceptance, _ error) {
	all, err := m.loadAcceptances(ctx)
	if err != nil {
		return nil, err
	}
	changes := ledger.Records{}
	for _, a := range all {
		if isGone(a) {
			gone = append(gone, a)
			changes[keyOf(a.Group, a.Kind)] = nil
		}
	}
	return gone, m.Tables.Store(AcceptedTable).Commit(ctx, changes)
}

// ForgetGroup deletes the acceptances of an earlier group with the name of a new one.
func (m *Master) ForgetGroup(ctx context.Context, name string) {
	m.accepting.Lock()
	defer m.accepting.Unlock()
	_, err := m.forget(ctx, func(a coverage.Acceptance) bool { return a.Group == name })
	m.warn(ctx, err)
}

func (m *Master) forgetRemovedGroups(ctx context.Context) error {
	m.accepting.Lock()
	defer m.accepting.Unlock()
	if all, err := m.loadAcceptances(ctx); len(all) == 0 {
		return err
	}
	groups, err := m.Agents.GroupNames()
	if err != nil {
		return err
	}
	_, err = m.forget(ctx, func(a coverage.Acceptance) bool { return !slices.Contains(groups, a.Group) })
	return err
}

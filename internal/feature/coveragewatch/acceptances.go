package coveragewatch

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"time"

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
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(all, func(a coverage.Acceptance) bool { return !slices.Contains(groups, a.Group) }), nil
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

// grace is how long a group's directory may be away, as after an accident, before its acceptances end.
const grace = 24 * time.Hour

// forgetRemovedGroups deletes the acceptances of the groups that have been absent for longer than grace.
func (m *Master) forgetRemovedGroups(ctx context.Context) error {
	m.accepting.Lock()
	defer m.accepting.Unlock()
	all, err := m.loadAcceptances(ctx)
	if len(all) == 0 {
		return err
	}
	groups, err := m.Agents.GroupNames()
	if err != nil {
		return err
	}
	absent := map[string]time.Time{}
	for _, a := range all {
		if !slices.Contains(groups, a.Group) {
			absent[a.Group] = cmp.Or(m.absent[a.Group], time.Now())
		}
	}
	m.absent = absent
	_, err = m.forget(ctx, func(a coverage.Acceptance) bool {
		since, isAbsent := absent[a.Group]
		return isAbsent && time.Since(since) > grace
	})
	return err
}

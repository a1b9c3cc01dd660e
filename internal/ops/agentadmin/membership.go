package agentadmin

import (
	"context"
	"fmt"
	"slices"

	"testudo/internal/agents/db/agentreader"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
)

// Regrouping is a change of an agent's groups. The zero value changes nothing.
type Regrouping struct{ Set, Add, Remove []string }

func (c Regrouping) named() []string { return slices.Concat(c.Set, c.Add, c.Remove) }

// wanted returns the groups that result from applying the change to old.
func (c Regrouping) wanted(old []string) (groups []string) {
	if len(c.Set) > 0 {
		old = c.Set
	}
	for _, group := range slices.Concat(old, c.Add) {
		if !slices.Contains(groups, group) && !slices.Contains(c.Remove, group) {
			groups = append(groups, group)
		}
	}
	if len(groups) == 0 {
		return []string{agent.DefaultGroup}
	}
	return groups
}

// Regroup applies a change to an agent's groups, and returns the groups before and after it.
// Without a change it also works while the master can't be asked.
func (a *Admin) Regroup(ctx context.Context, id agent.ID, c Regrouping) (old, now []string, err error) {
	old, err = a.node.Groups(ctx, id.String())
	switch isChange := len(c.named()) > 0; {
	case isChange && err == nil:
		now, err = a.change(ctx, id.String(), old, c)
		return old, now, a.node.Advise(err)
	case isChange:
	case errcode.Has(err, errcode.NotRunning), errcode.Has(err, errcode.NotConnected):
		a.node.Warn("can't reach the master; showing the groups from the database in %s", a.node.Where)
		old, err = storedGroups(ctx, a.node.Where, id)
	case errcode.Has(err, errcode.NotForWorkers): // the master keeps every worker's copy up to date
		old, err = storedGroups(ctx, a.node.Where, id)
	}
	return old, old, a.node.Advise(err)
}

// change applies c to an agent's groups and returns the new groups. It checks
// all group names before it changes anything.
func (a *Admin) change(ctx context.Context, id string, old []string, c Regrouping) ([]string, error) {
	wanted := c.wanted(old)
	if len(wanted) > agent.MaxGroups {
		return nil, fmt.Errorf("an agent can be in at most %d groups; this change would make it %d", agent.MaxGroups, len(wanted))
	}
	for _, group := range c.named() {
		if slices.Contains(old, group) {
			continue
		}
		exists, err := a.groups.isOnMaster(ctx, group)
		if err != nil {
			return nil, err
		}
		if !exists {
			return nil, a.unknownGroup(ctx, group)
		}
	}
	if err := a.node.ChangeGroups(ctx, id, old, wanted); err != nil {
		return nil, fmt.Errorf("the change may be incomplete, see 'testudo agents groups %s': %w", id, err)
	}
	return a.node.Groups(ctx, id)
}

// storedGroups reads an agent's groups from the agent database of the node in dir.
func storedGroups(ctx context.Context, dir string, id agent.ID) (groups []string, err error) {
	reader, err := OpenDatabase(ctx, dir)
	if err != nil {
		return nil, err
	}
	defer reader.Close()
	_, err = reader.List(ctx, agentreader.Filter{After: int64(id) - 1, Limit: 1}, func(a agentreader.Agent) error {
		if a.ID == id.String() {
			groups = a.Groups
		}
		return nil
	})
	return groups, err
}

package agentapi

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sort"
	"strings"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/groups"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
)

type createArgs struct {
	Group string `json:"group_id" required:"true"`
}

// createGroup implements create_group. It creates the directory and then the database
// row, so that agents can be assigned immediately. A crash in between is harmless: the
// database is later updated to match the group directories
// (docs/reference/agents.md#the-database-follows-the-files).
func (x *Changes) createGroup(ctx context.Context, c *dapi.Call, a createArgs) (result.Result, error) {
	if err := requireMaster(c); err != nil {
		return nil, err
	}
	if !c.Permissions.Allows("group:create", noResource+":*") {
		return nil, rbac.Denied(noResource)
	}
	done, err := x.lockGroups(ctx)
	if err != nil {
		return nil, err
	}
	defer done()
	if strings.EqualFold(a.Group, agent.DefaultGroup) {
		return nil, errcode.New(errcode.GroupExists, a.Group)
	}
	switch err := groups.Create(x.cfg.Home, a.Group); {
	case errors.Is(err, groups.ErrName):
		return nil, errcode.Wrap(errcode.BadGroupID, nil, err)
	case errors.Is(err, groups.ErrReserved):
		return nil, errcode.Wrap(errcode.GroupReserved, a.Group, err)
	case errors.Is(err, groups.ErrExists):
		return nil, errcode.Wrap(errcode.GroupExists, a.Group, err)
	case err != nil:
		return nil, errcode.Wrap(errcode.FileUnreadable, layout.SharedDir+"/"+a.Group, err)
	}
	c.Wrote(layout.SharedDir + "/" + a.Group)
	if x.cfg.GroupCreated != nil {
		x.cfg.GroupCreated(ctx, a.Group)
	}
	if db, err := x.memberships(); err == nil {
		x.ensureRow(ctx, db, a.Group)
	}
	return result.Message("Group '" + a.Group + "' created.")
}

// ensureRow inserts a group's database row if it is missing. A failure is only logged,
// because the next reconciliation with the directories adds the row.
func (x *Changes) ensureRow(ctx context.Context, db Memberships, name string) {
	names, err := db.GroupNames(ctx)
	if err == nil && !slices.Contains(names, name) {
		err = db.InsertGroup(ctx, name)
	}
	var refused *agentdb.QueryError // this error means that the row was inserted concurrently
	if err != nil && !errors.As(err, &refused) {
		x.cfg.Log.Warn("Can't add a new group to the agent database; the next comparison with etc/shared adds it.", slog.String("group", name), slog.Any("error", err))
	}
}

type deleteGroupsArgs struct {
	Groups nameList `json:"group_list"` // absent if the request is for all groups
}

// deleteGroups implements delete_groups. It removes each directory and then its
// database row, which unassigns the agents. After a crash in between, the row is
// removed when the database is next compared with the group directories.
func (x *Changes) deleteGroups(ctx context.Context, c *dapi.Call, a deleteGroupsArgs) (result.Result, error) {
	if err := requireMaster(c); err != nil {
		return nil, err
	}
	r := &result.Affected{
		AllMsg: "All selected groups were deleted", SomeMsg: "Some groups were not deleted", NoneMsg: "No group was deleted",
	}
	s, err := x.resolveScope(ctx, c, "group:delete", groupID, a.Groups)
	if err != nil {
		return nil, err
	}
	done, err := x.lockGroups(ctx)
	if err != nil {
		return nil, err
	}
	defer done()
	var gone []string
	for _, name := range s.ids {
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		err := groups.Remove(x.cfg.Home, name)
		if errors.Is(err, groups.ErrFilesLeft) { // the group is deleted despite the leftover files
			x.cfg.Log.Warn("Can't delete all files of a removed group; the next start tries again.", slog.String("group", name), slog.Any("error", err))
			err = nil
		}
		switch {
		case errors.Is(err, groups.ErrDefault):
			fail(r, errcode.GroupDefault, name)
		case errors.Is(err, groups.ErrNotFound), errors.Is(err, groups.ErrName):
			fail(r, errcode.GroupAbsent, name)
		case err != nil:
			r.Fail(errcode.Wrap(errcode.FileUnreadable, layout.SharedDir+"/"+name, err), errcode.TextID(name))
		default:
			gone = append(gone, name)
			c.Wrote(layout.SharedDir + "/" + name)
			x.deleteRow(ctx, name)
		}
	}
	sort.Strings(gone)
	for _, name := range gone {
		if err := r.Add(name); err != nil {
			return nil, err
		}
	}
	s.finish(r, errcode.GroupAbsent, errcode.GroupDefault)
	return r, nil
}

// deleteRow deletes the database row of a group whose directory was removed.
func (x *Changes) deleteRow(ctx context.Context, name string) {
	db, err := x.memberships()
	if err != nil {
		return // an external process owns the database, and will remove the row itself
	}
	if err := db.DeleteGroup(ctx, name); err != nil {
		x.cfg.Log.Warn("Can't remove a deleted group from the agent database; the next comparison with etc/shared removes it.", slog.String("group", name), slog.Any("error", err))
	}
}

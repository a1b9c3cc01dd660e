package agentapi

import (
	"context"
	"errors"
	"strings"

	"testudo/internal/agents/groups"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
)

const (
	moduleGroups = "testudo.groups"
	updateGroup  = "group:update_config"
	deleteAgent  = "agent:delete"
)

func (x *Changes) ephemeralFunctions() []dapi.Function {
	f := func(name string, needs ...dapi.Permission) dapi.Function {
		return dapi.Function{Module: moduleGroups, Name: name, Type: dapi.LocalMaster, Needs: needs}
	}
	update := dapi.Permission{Action: updateGroup, Resource: groupID}
	return []dapi.Function{
		dapi.Typed(f("set_ephemeral", update, dapi.Permission{Action: deleteAgent, Resource: agentID}), x.setEphemeral),
		dapi.Typed(f("unset_ephemeral", update), x.unsetEphemeral),
	}
}

type ephemeralArgs struct {
	Group       string `json:"group_id" required:"true"`
	RemoveAfter string `json:"remove_after" required:"true"`
}

// setEphemeral implements set_ephemeral. The group's agents will be removed, so the user must be
// allowed to remove them.
func (x *Changes) setEphemeral(ctx context.Context, c *dapi.Call, a ephemeralArgs) (result.Result, error) {
	if !c.Permissions.AllowsAgent(deleteAgent, "*", []string{a.Group}, false) {
		return nil, rbac.Denied(agentID)
	}
	expiry, err := groups.ParseExpiry(a.RemoveAfter)
	if err != nil {
		return nil, errcode.New(errcode.NotEphemeral, err.Error())
	}
	if _, isEmbedded := x.cfg.Reader.cfg.Database.(Embedded); !isEmbedded {
		return nil, errcode.New(errcode.NotEphemeral, "the master leaves the agent database to wazuh-db")
	}
	if err := x.checkMayDeleteMembers(ctx, c, a.Group); err != nil {
		return nil, err
	}
	if err := x.setExpiry(ctx, c, a.Group, expiry); err != nil {
		return nil, err
	}
	return result.Message("Group '" + a.Group + "' is ephemeral.")
}

// checkMayDeleteMembers fails unless the user may remove each present member of a group. The error
// names no agent, because the user may not be allowed to read the members.
func (x *Changes) checkMayDeleteMembers(ctx context.Context, c *dapi.Call, group string) error {
	membersOf := func(name string) ([]string, error) { return x.cfg.Reader.members(ctx, name) }
	members, err := membersOf(group)
	if err != nil || len(members) == 0 {
		return err
	}
	verdict, err := c.Permissions.Filter(rbac.Query{Action: deleteAgent, Type: agentID, Named: members, Members: membersOf})
	if err != nil {
		return err
	}
	if len(verdict.Denied) > 0 {
		return rbac.Denied(agentID)
	}
	return nil
}

// unsetEphemeral implements unset_ephemeral.
func (x *Changes) unsetEphemeral(ctx context.Context, c *dapi.Call, a createArgs) (result.Result, error) {
	if err := x.setExpiry(ctx, c, a.Group, 0); err != nil {
		return nil, err
	}
	return result.Message("Group '" + a.Group + "' isn't ephemeral.")
}

func (x *Changes) setExpiry(ctx context.Context, c *dapi.Call, group string, expiry groups.Expiry) error {
	if err := requireMaster(c); err != nil {
		return err
	}
	if !c.Permissions.Allows(updateGroup, groupID+":"+group) {
		return rbac.Denied(groupID, group)
	}
	done, err := x.lockGroups(ctx)
	if err != nil {
		return err
	}
	defer done()
	switch err := groups.SetExpiry(x.cfg.Home, group, expiry); {
	case errors.Is(err, groups.ErrNotFound):
		return errcode.New(errcode.GroupAbsent, group)
	case errors.Is(err, groups.ErrDefaultEphemeral):
		return errcode.New(errcode.NotEphemeral, err.Error())
	case err != nil:
		return errcode.Wrap(errcode.FileUnreadable, groups.ExpiryPath(group), err)
	}
	c.Wrote(groups.ExpiryPath(group))
	return nil
}

// ephemeralTest returns a predicate that reports whether all groups in a comma-separated list are ephemeral.
// The predicate caches its answer for each list.
func (a *API) ephemeralTest() func(list string) bool {
	known := map[string]bool{"": false}
	return func(list string) bool {
		if _, isKnown := known[list]; !isKnown {
			known[list] = groups.ExpiryOf(a.cfg.Home, strings.Split(list, ",")...) > 0
		}
		return known[list]
	}
}

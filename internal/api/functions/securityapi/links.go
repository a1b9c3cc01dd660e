package securityapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"testudo/internal/api/access/userdb"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
)

// relation describes how the API presents the links between two kinds of objects.
type relation struct {
	userdb.Relation
	owner, member     *kind
	linked, notLinked errcode.Code
}

var (
	userRoles    = relation{userdb.UserRoles, users, roles, errcode.RoleLinked, errcode.RoleNotLinked}
	rolePolicies = relation{userdb.RolePolicies, roles, policies, errcode.PolicyLinked, errcode.PolicyNotLinked}
	roleRules    = relation{userdb.RoleRules, roles, rules, errcode.RuleLinked, errcode.RuleNotLinked}
)

// Argument types of the functions that link roles to users, and policies or rules to roles.
type (
	userRolesArgs struct {
		oneUser
		roleIDs
	}
	rolePoliciesArgs struct {
		oneRole
		policyIDs
	}
	roleRulesArgs struct {
		oneRole
		ruleIDs
	}
	linkRolesArgs struct {
		userRolesArgs
		Position *int `json:"position"`
	}
	linkPoliciesArgs struct {
		rolePoliciesArgs
		Position *int `json:"position"`
	}
	linkRulesArgs struct {
		roleRulesArgs
		Caller json.RawMessage `json:"run_as"` // accepted because Wazuh's API sends it; ignored, as in Wazuh
	}
)

func (a *API) linkFunctions() []dapi.Function {
	return []dapi.Function{
		onMaster(a, "set_user_role", needs(actionUpdate, users, roles), func(ctx context.Context, c *dapi.Call, args linkRolesArgs) (result.Result, error) {
			return a.link(ctx, c, userRoles, args.ID, args.IDs, args.Position)
		}),
		onMaster(a, "set_role_policy", needs(actionUpdate, roles, policies), func(ctx context.Context, c *dapi.Call, args linkPoliciesArgs) (result.Result, error) {
			return a.link(ctx, c, rolePolicies, args.ID, args.IDs, args.Position)
		}),
		onMaster(a, "set_role_rule", needs(actionUpdate, roles, rules), func(ctx context.Context, c *dapi.Call, args linkRulesArgs) (result.Result, error) {
			return a.link(ctx, c, roleRules, args.ID, args.IDs, nil)
		}),
		onMaster(a, "remove_user_role", needs(actionDelete, users, roles), func(ctx context.Context, c *dapi.Call, args userRolesArgs) (result.Result, error) {
			return a.unlink(ctx, c, userRoles, args.ID, args.IDs)
		}),
		onMaster(a, "remove_role_policy", needs(actionDelete, roles, policies), func(ctx context.Context, c *dapi.Call, args rolePoliciesArgs) (result.Result, error) {
			return a.unlink(ctx, c, rolePolicies, args.ID, args.IDs)
		}),
		onMaster(a, "remove_role_rule", needs(actionDelete, roles, rules), func(ctx context.Context, c *dapi.Call, args roleRulesArgs) (result.Result, error) {
			return a.unlink(ctx, c, roleRules, args.ID, args.IDs)
		}),
	}
}

// link links members to their owner. It inserts them at position, or appends them if
// position is nil.
func (a *API) link(ctx context.Context, c *dapi.Call, rel relation, named, members idList, position *int) (result.Result, error) {
	if members == nil { // an omitted list must never mean all objects
		return nil, &dapi.ArgumentError{Function: module, Reason: "expected the ids of the " + rel.member.many}
	}
	owner, err := permitOne(c, actionUpdate, rel.owner, named)
	if err != nil {
		return nil, err
	}
	return a.relink(ctx, c, rel, owner, func(tx *userdb.Tx, r *result.Affected) error {
		chosen, err := permit(c, actionUpdate, rel.member, members, tx.Before)
		if err != nil {
			return err
		}
		if position != nil && *position < 0 {
			return errcode.New(errcode.BadPosition, nil)
		}
		to := " to " + rel.ownerName(tx.Before, owner)
		r.AllMsg = "All " + rel.member.many + " were linked" + to
		r.SomeMsg = "Some " + rel.member.many + " were not linked" + to
		r.NoneMsg = "No link was created" + to
		return rel.each(tx.Before, r, owner, chosen, func(member int) error {
			if position == nil {
				return tx.Link(rel.Relation, owner.number(), member, -1)
			}
			return tx.Link(rel.Relation, owner.number(), member, *position+r.Total)
		})
	})
}

func (a *API) unlink(ctx context.Context, c *dapi.Call, rel relation, named, members idList) (result.Result, error) {
	owner, err := permitOne(c, actionDelete, rel.owner, named)
	if err != nil {
		return nil, err
	}
	return a.relink(ctx, c, rel, owner, func(tx *userdb.Tx, r *result.Affected) error {
		chosen, err := permit(c, actionDelete, rel.member, members, tx.Before)
		if err != nil {
			return err
		}
		if !tx.Before.Has(rel.Owner, owner.number()) {
			absent := errcode.New(rel.owner.absent, nil)
			absent.Class = errcode.ClassNotFound
			return absent
		}
		chosen.textIDs = rel.member == rules
		from := " unlinked from " + rel.ownerName(tx.Before, owner)
		r.AllMsg = "All " + rel.member.many + " were" + from
		r.SomeMsg = "Some " + rel.member.many + " were not" + from
		r.NoneMsg = "No " + rel.member.one + " was" + from
		return rel.each(tx.Before, r, owner, chosen, func(member int) error {
			return tx.Unlink(rel.Relation, owner.number(), member)
		})
	})
}

// relink runs change in a transaction. The result's total is the number of changed links,
// and its only item is the owner.
func (a *API) relink(ctx context.Context, c *dapi.Call, rel relation, owner objectID, change func(*userdb.Tx, *result.Affected) error) (result.Result, error) {
	r := &result.Affected{}
	after, err := a.update(ctx, c, func(tx *userdb.Tx) error { return change(tx, r) })
	if err != nil {
		return nil, err
	}
	if links := r.Total; links > 0 {
		err = r.Add(rel.owner.item(after, owner.number()))
		r.Total = links
	}
	return r, err
}

// each calls change for the chosen members, and records the outcomes in r.
func (rel relation) each(s *userdb.Snapshot, r *result.Affected, owner objectID, chosen selection, change func(member int) error) error {
	refusals := codes{userdb.ErrExists: rel.linked, userdb.ErrNoLink: rel.notLinked, userdb.ErrNotFound: rel.member.absent}
	for _, member := range chosen.allowed {
		// If both owner and member are missing, report the owner, as Wazuh does. If the
		// member is a rule, report the rule instead.
		ownerAbsent := !s.Has(rel.Owner, owner.number()) && (rel.member != rules || s.Has(rel.Member, member.number()))
		switch err := change(member.number()); {
		case err == nil:
			r.Total++
		case errors.Is(err, userdb.ErrReserved):
			chosen.fail(r, errcode.New(errcode.ReservedID, nil), owner)
		case errors.Is(err, userdb.ErrNotFound) && ownerAbsent:
			chosen.fail(r, errcode.New(rel.owner.absent, nil), owner)
		case refusals.of(err) != nil:
			chosen.fail(r, refusals.of(err), member)
		default:
			return err
		}
	}
	chosen.finish(r)
	return nil
}

// ownerName names the owner in a message: a user by name, and a role by id.
func (rel relation) ownerName(s *userdb.Snapshot, owner objectID) string {
	if rel.owner != users {
		return fmt.Sprint("role ", owner)
	}
	if u := s.Users[owner.number()]; u != nil {
		return "user " + u.Name
	}
	return "user unknown"
}

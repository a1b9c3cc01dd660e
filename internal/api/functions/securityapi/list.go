package securityapi

import (
	"context"
	"slices"

	"testudo/internal/api/access/userdb"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/query"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
)

// defaultLimit is the size of a page if the request gives none.
const defaultLimit = 500

func (a *API) listFunctions() []dapi.Function {
	type (
		listUserArgs struct {
			query.Args
			userIDs
		}
		listRoleArgs struct {
			query.Args
			roleIDs
		}
		listPolicyArgs struct {
			query.Args
			policyIDs
		}
		listRuleArgs struct {
			query.Args
			ruleIDs
		}
	)
	return []dapi.Function{
		onMaster(a, "get_users", needs(actionRead, users), func(ctx context.Context, c *dapi.Call, args listUserArgs) (result.Result, error) {
			return a.list(ctx, c, users, args.IDs, &args.Args)
		}),
		onMaster(a, "get_roles", needs(actionRead, roles), func(ctx context.Context, c *dapi.Call, args listRoleArgs) (result.Result, error) {
			return a.list(ctx, c, roles, args.IDs, &args.Args)
		}),
		onMaster(a, "get_policies", needs(actionRead, policies), func(ctx context.Context, c *dapi.Call, args listPolicyArgs) (result.Result, error) {
			return a.list(ctx, c, policies, args.IDs, &args.Args)
		}),
		onMaster(a, "get_rules", needs(actionRead, rules), func(ctx context.Context, c *dapi.Call, args listRuleArgs) (result.Result, error) {
			return a.list(ctx, c, rules, args.IDs, &args.Args)
		}),
	}
}

func (a *API) list(ctx context.Context, c *dapi.Call, k *kind, named idList, args *query.Args) (result.Result, error) {
	s, err := a.users.Read(ctx)
	if err != nil {
		return nil, err
	}
	chosen, err := permit(c, actionRead, k, named, s)
	if err != nil {
		return nil, err
	}
	request, err := args.Request(defaultLimit)
	if err != nil {
		return nil, err
	}
	r := &result.Affected{
		AllMsg: "All specified " + k.many + " were returned", SomeMsg: "Some " + k.many + " were not returned", NoneMsg: "No " + k.one + " was returned",
	}
	chosen.textIDs = k == rules
	absent := errcode.New(k.absent, nil)
	for _, id := range chosen.allowed {
		if !s.Has(k.Kind, id.number()) {
			chosen.fail(r, absent, id)
		} else if err := r.Add(k.item(s, id.number())); err != nil {
			return nil, err
		}
	}
	allowed := query.Rules{Sort: k.fields[:2], Select: k.fields, Always: []string{"id"}}
	if slices.ContainsFunc(request.Select, func(field string) bool { return slices.Contains(k.fields, field) }) {
		allowed.Select = nil // like Wazuh, ignore unknown fields if at least one selected field is known
	}
	r.Items, r.Total, err = query.Items(&request, r.Items, allowed)
	if err != nil {
		return nil, err
	}
	return chosen.finish(r), nil
}

func (a *API) deleteFunctions() []dapi.Function {
	return []dapi.Function{
		onMaster(a, "remove_users", needs(actionDelete, users), func(ctx context.Context, c *dapi.Call, args userIDs) (result.Result, error) {
			return a.delete(ctx, c, users, args.IDs)
		}),
		onMaster(a, "remove_roles", needs(actionDelete, roles), func(ctx context.Context, c *dapi.Call, args roleIDs) (result.Result, error) {
			return a.delete(ctx, c, roles, args.IDs)
		}),
		onMaster(a, "remove_policies", needs(actionDelete, policies), func(ctx context.Context, c *dapi.Call, args policyIDs) (result.Result, error) {
			return a.delete(ctx, c, policies, args.IDs)
		}),
		onMaster(a, "remove_rules", needs(actionDelete, rules), func(ctx context.Context, c *dapi.Call, args ruleIDs) (result.Result, error) {
			return a.delete(ctx, c, rules, args.IDs)
		}),
	}
}

// delete deletes objects in one transaction, and returns the deleted objects.
func (a *API) delete(ctx context.Context, c *dapi.Call, k *kind, named idList) (result.Result, error) {
	r := &result.Affected{
		AllMsg: "All specified " + k.many + " were deleted", SomeMsg: "Some " + k.many + " were not deleted", NoneMsg: "No " + k.one + " was deleted",
	}
	if k == users {
		r.AllMsg = "Users were successfully deleted"
	}
	refusals := codes{userdb.ErrNotFound: k.absent, userdb.ErrReserved: k.reserved}
	_, err := a.update(ctx, c, func(tx *userdb.Tx) error {
		chosen, err := permit(c, actionDelete, k, named, tx.Before)
		if err != nil {
			return err
		}
		var deleted []int
		for _, id := range chosen.allowed {
			if caller := tx.Before.User(c.User); k == users && caller != nil && caller.ID == id.number() && caller.ID >= userdb.FirstID {
				chosen.fail(r, errcode.New(errcode.UserIsCaller, nil), id)
			} else if err := tx.Delete(k.Kind, id.number()); err == nil {
				deleted = append(deleted, id.number())
			} else if refusal := refusals.of(err); refusal != nil {
				chosen.fail(r, refusal, id)
			} else {
				return err
			}
		}
		slices.Sort(deleted)
		for _, id := range deleted {
			if err := r.Add(k.item(tx.Before, id)); err != nil {
				return err
			}
		}
		chosen.finish(r)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return r, nil
}

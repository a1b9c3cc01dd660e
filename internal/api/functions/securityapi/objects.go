package securityapi

import (
	"context"
	"encoding/json"

	"testudo/internal/api/access/userdb"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
)

// messages returns an empty result with the success and failure messages for creating or
// updating one object.
func messages(noun, verb string) *result.Affected {
	return &result.Affected{AllMsg: noun + " was successfully " + verb, NoneMsg: noun + " was not " + verb}
}

// addOne runs add, which creates an object. "taken" is the error code to report if the
// object already exists.
func (a *API) addOne(ctx context.Context, c *dapi.Call, r *result.Affected, k *kind, n name, taken errcode.Code, add func(*userdb.Tx) (int, error)) (result.Result, error) {
	if n == "" {
		return nil, &dapi.ArgumentError{Function: module, Reason: "the new " + k.one + " has no name"}
	}
	return a.changeOne(ctx, c, r, k, result.TextID(string(n)), codes{userdb.ErrExists: taken}, add)
}

// updateCodes returns the error codes for a refused update. "taken" is the code to report
// if the update would duplicate another object.
func updateCodes(k *kind, taken errcode.Code) codes {
	return codes{userdb.ErrNotFound: k.absent, userdb.ErrReserved: k.reserved, userdb.ErrExists: taken}
}

type roleArgs struct {
	Name name `json:"name"`
}

func (a *API) addRole(ctx context.Context, c *dapi.Call, args roleArgs) (result.Result, error) {
	return a.addOne(ctx, c, messages("Role", "created"), roles, args.Name, errcode.NameOrRuleTaken, func(tx *userdb.Tx) (int, error) {
		return tx.AddRole(string(args.Name))
	})
}

type updateRoleArgs struct {
	oneRole
	roleArgs
}

func (a *API) updateRole(ctx context.Context, c *dapi.Call, args updateRoleArgs) (result.Result, error) {
	id, err := permitOne(c, actionUpdate, roles, args.ID)
	if err != nil {
		return nil, err
	}
	if args.Name == "" {
		return nil, errcode.New(errcode.EmptyUpdate, nil)
	}
	refusals := updateCodes(roles, errcode.NameOrRuleTaken)
	return a.changeOne(ctx, c, messages("Role", "updated"), roles, id.failed(), refusals, func(tx *userdb.Tx) (int, error) {
		return id.number(), tx.RenameRole(id.number(), string(args.Name))
	})
}

// definitionKind describes how policies or rules are created and updated.
type definitionKind struct {
	*kind
	noun                      string // the kind's name in result messages, such as "Policy"
	takenOnAdd, takenOnUpdate errcode.Code

	// normalise validates a user's JSON and returns the text to store.
	normalise func(data []byte) ([]byte, error)
}

var (
	policyDefinitions = definitionKind{policies, "Policy", errcode.NameOrPolicyTaken, errcode.PolicyNameTaken, func(data []byte) ([]byte, error) {
		policy, err := rbac.ParsePolicy(data)
		return policy.JSON(), err
	}}
	ruleDefinitions = definitionKind{rules, "Security rule", errcode.NameOrRuleTaken, errcode.NameOrRuleTaken, func(data []byte) ([]byte, error) {
		rule, err := rbac.ParseRule(data)
		if err != nil {
			return nil, err
		}
		return rule.JSON(), nil
	}}
)

type policyArgs struct {
	Name   name            `json:"name"`
	Policy json.RawMessage `json:"policy"`
}

type ruleArgs struct {
	Name name            `json:"name"`
	Rule json.RawMessage `json:"rule"`
}

type updatePolicyArgs struct {
	ID idList `json:"policy_id" required:"true"`
	policyArgs
}

type updateRuleArgs struct {
	ID idList `json:"rule_id" required:"true"`
	ruleArgs
}

func (a *API) addPolicy(ctx context.Context, c *dapi.Call, args policyArgs) (result.Result, error) {
	return a.addDefinition(ctx, c, policyDefinitions, args.Name, args.Policy)
}

func (a *API) addRule(ctx context.Context, c *dapi.Call, args ruleArgs) (result.Result, error) {
	return a.addDefinition(ctx, c, ruleDefinitions, args.Name, args.Rule)
}

func (a *API) updatePolicy(ctx context.Context, c *dapi.Call, args updatePolicyArgs) (result.Result, error) {
	return a.updateDefinition(ctx, c, policyDefinitions, args.ID, args.Name, args.Policy)
}

func (a *API) updateRule(ctx context.Context, c *dapi.Call, args updateRuleArgs) (result.Result, error) {
	return a.updateDefinition(ctx, c, ruleDefinitions, args.ID, args.Name, args.Rule)
}

func (a *API) addDefinition(ctx context.Context, c *dapi.Call, d definitionKind, n name, data []byte) (result.Result, error) {
	text, invalid := d.normalise(data)
	return a.addOne(ctx, c, messages(d.noun, "created"), d.kind, n, d.takenOnAdd, func(tx *userdb.Tx) (int, error) {
		if invalid != nil {
			return 0, invalid
		}
		return tx.AddDefinition(d.Kind, string(n), text)
	})
}

func (a *API) updateDefinition(ctx context.Context, c *dapi.Call, d definitionKind, named idList, n name, data []byte) (result.Result, error) {
	id, err := permitOne(c, actionUpdate, d.kind, named)
	if err != nil {
		return nil, err
	}
	if n == "" && data == nil {
		return nil, errcode.New(errcode.EmptyUpdate, nil)
	}
	var invalid error
	if data != nil {
		data, invalid = d.normalise(data)
	}
	refusals := updateCodes(d.kind, d.takenOnUpdate)
	return a.changeOne(ctx, c, messages(d.noun, "updated"), d.kind, id.failed(), refusals, func(tx *userdb.Tx) (int, error) {
		// Report invalid JSON only for an existing object that isn't reserved. Otherwise
		// let Redefine report its error, which takes precedence.
		if invalid != nil && id.number() >= userdb.FirstID && tx.Before.Has(d.Kind, id.number()) {
			return 0, invalid
		}
		return id.number(), tx.Redefine(d.Kind, id.number(), string(n), data)
	})
}

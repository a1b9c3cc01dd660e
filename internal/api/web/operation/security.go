package operation

import (
	"context"
	"encoding/json"
	"net/http"

	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/api/contract"
)

// logIn issues a token for a user whose password has been checked.
func (r *Runner) logIn(ctx context.Context, q *request) (*Answer, error) {
	var authContext json.RawMessage
	if q.op.Body != nil {
		authContext = q.body
	}
	token, err := r.cfg.Tokens.NewToken(ctx, q.who, authContext)
	if err != nil {
		return nil, err
	}
	if q.params.flag("raw") {
		return textAnswer(q.op.RawType, token), nil
	}
	data := result.Object{{Name: "token", Value: quote(token)}}
	return renderObject(result.Object{{Name: "data", Value: data.JSON()}}, false), nil
}

// ownPolicies shows the permissions of the caller's token.
func (r *Runner) ownPolicies(_ context.Context, q *request) (*Answer, error) {
	return renderObject(result.Object{
		{Name: "data", Value: q.who.Permissions.JSON()},
		{Name: "message", Value: quote("Current user processed policies information was returned")},
	}, q.params.flag("pretty")), nil
}

// revokeTokens revokes the tokens of all users.
func (r *Runner) revokeTokens(ctx context.Context, q *request) (*Answer, error) {
	if !q.who.Permissions.Allows("security:revoke", "*:*:*") {
		here := result.Origin{Node: r.cfg.Node, Readable: q.who.Permissions.Allows("cluster:read", "node:id:"+r.cfg.Node)}
		return nil, here.Blame(rbac.Denied("*:*"))
	}
	if err := r.revokeEverywhere(ctx, q); err != nil {
		return nil, err
	}
	return renderObject(result.Object{{Name: "message", Value: quote("Tokens were successfully revoked")}}, q.params.flag("pretty")), nil
}

// changeSecurity writes the security settings, and then revokes all tokens, which were
// issued under the old settings. It does both even if the client hangs up.
func (r *Runner) changeSecurity(ctx context.Context, q *request) (*Answer, error) {
	ctx = context.WithoutCancel(ctx)
	a, err := r.answer(q, r.call(ctx, q, &q.op.Calls[0], nil))
	if err != nil {
		return nil, err
	}
	if err := r.revokeEverywhere(ctx, q); err != nil {
		a.Done()
		return nil, err
	}
	return a, nil
}

// ReachAllNodes returns the permissions with which a revocation is sent. They allow only
// cluster:read, which is needed to route it to every node.
func ReachAllNodes() (rbac.Permissions, error) {
	return rbac.Parse(json.RawMessage(`{"rbac_mode": "white", "cluster:read": {"node:id:*": "allow"}}`))
}

// revokeEverywhere makes every node revoke all tokens. The function checks no permission,
// so the caller must have done that. The revocation also reaches the nodes that the user
// may not read, and goes on if the client hangs up.
func (r *Runner) revokeEverywhere(ctx context.Context, q *request) error {
	ctx = context.WithoutCancel(ctx)
	request, err := r.prepare(ctx, q, &contract.Find(http.MethodPut, "/security/config").Calls[1], nil)
	if err != nil {
		return err
	}
	if request.Permissions, err = ReachAllNodes(); err != nil {
		return err
	}
	revoked := r.send(ctx, request)
	revoked.Done()
	return revoked.err
}

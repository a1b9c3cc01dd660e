package node

import (
	"context"
	"time"

	"testudo/internal/api/auth"
	"testudo/internal/api/dapi"
)

// addTokens builds the service that authenticates the API's callers. Every node has one:
// a master serves its workers, and any node may be told to replace its key.
func (n *Node) addTokens() {
	access := n.cfg.API.Access
	n.tokens = auth.New(auth.Config{
		Home: n.home, Users: n.security.users, Hasher: n.security.hasher, Calls: ownRequests{n},
		MaxAttempts: access.LoginAttempts, BlockTime: time.Duration(access.BlockTime) * time.Second,
		Audit: n.http.audit, Log: n.log, Metrics: n.metrics, Board: n.board,
	})
}

// ownRequests is the node's dapi.Caller for parts that are built before it.
type ownRequests struct{ n *Node }

// Call implements dapi.Caller.
func (o ownRequests) Call(ctx context.Context, r *dapi.Request) dapi.Answer {
	return o.n.api.requests.Call(ctx, r)
}

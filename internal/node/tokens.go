package node

import (
	"time"

	"testudo/internal/api/access/auth"
)

// addTokens builds the service that authenticates the API's callers. Every node has one:
// a master serves its workers, and any node may be told to replace its key.
func (n *Node) addTokens() {
	access := n.cfg.API.Access
	n.tokens = auth.New(auth.Config{
		Home: n.home, Calls: &n.roles,
		MaxAttempts: access.LoginAttempts, BlockTime: time.Duration(access.BlockTime) * time.Second,
		Audit: n.http.audit, Log: n.log, Metrics: n.metrics, Health: n.board,
	})
}

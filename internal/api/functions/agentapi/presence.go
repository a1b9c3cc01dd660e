package agentapi

import (
	"context"
	"time"

	"testudo/internal/api/call/query"
	"testudo/internal/installation/agent"
)

// Presence says whether and where an agent is connected.
type Presence struct {
	Name, Node string
	IsActive   bool
	KeepAlive  time.Time

	IsEphemeral bool // all its groups are ephemeral
}

// PresenceOf returns the presence of the agents in ids that exist. It returns nil if this node
// can't read the database. It doesn't check permissions.
func (a *API) PresenceOf(ctx context.Context, ids []agent.ID) (map[agent.ID]Presence, error) {
	if a.cfg.Database == nil || len(ids) == 0 {
		return nil, nil
	}
	found := map[agent.ID]Presence{}
	s := query.Statement{
		SQL:     "SELECT id, name, node_name, connection_status, last_keepalive, `group` FROM agent WHERE id IN (" + joinIDs(ids) + ") ORDER BY id",
		Columns: 6,
	}
	isEphemeral := a.ephemeralTest()
	err := a.cfg.Database.Rows(ctx, s, func(r Row) error {
		found[agent.ID(r.Int64(0))] = readPresence(r, isEphemeral)
		return nil
	})
	if err != nil {
		return nil, dbError(err)
	}
	return found, nil
}

package agentapi

import (
	"context"
	"time"

	"testudo/internal/agents/db/agentdb"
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

// presenceReader reads a Presence from the first columns of a row. It takes the keep-alives of the
// embedded database from memory, because reading their column would first rewrite all agents' rows.
type presenceReader struct {
	store       *agentdb.Store // nil for an external database
	isEphemeral func(groups string) bool
	buffer      []byte
}

func (a *API) presenceReader() *presenceReader {
	embedded, _ := a.cfg.Database.(Embedded)
	return &presenceReader{store: embedded.Store, isEphemeral: a.ephemeralTest()}
}

// columns returns six columns, from the id to the given expression for the groups.
func (p *presenceReader) columns(groups string) string {
	keepAlive := "last_keepalive"
	if p.store != nil {
		keepAlive = "NULL"
	}
	return "id, name, node_name, connection_status, " + keepAlive + ", " + groups
}

func (p *presenceReader) read(r Row) Presence {
	keepAlive := r.Int64(4)
	if p.store != nil {
		keepAlive = max(p.store.LastKeepalive(agent.ID(r.Int64(0))), 0)
	}
	return Presence{
		Name:        p.text(r, 1),
		Node:        p.text(r, 2),
		IsActive:    p.text(r, 3) == "active",
		KeepAlive:   time.Unix(keepAlive, 0),
		IsEphemeral: p.isEphemeral(p.text(r, 5)),
	}
}

func (p *presenceReader) text(r Row, column int) string {
	p.buffer = r.AppendText(p.buffer[:0], column)
	return string(p.buffer)
}

// PresenceOf returns the presence of the agents in ids that exist. It returns nil if this node
// can't read the database. It doesn't check permissions.
func (a *API) PresenceOf(ctx context.Context, ids []agent.ID) (map[agent.ID]Presence, error) {
	if a.cfg.Database == nil || len(ids) == 0 {
		return nil, nil
	}
	found := map[agent.ID]Presence{}
	presence := a.presenceReader()
	s := query.Statement{
		SQL:     "SELECT " + presence.columns("`group`") + " FROM agent WHERE id IN (" + joinIDs(ids) + ") ORDER BY id",
		Columns: 6,
	}
	err := a.cfg.Database.Rows(ctx, s, func(r Row) error {
		found[agent.ID(r.Int64(0))] = presence.read(r)
		return nil
	})
	if err != nil {
		return nil, dbError(err)
	}
	return found, nil
}

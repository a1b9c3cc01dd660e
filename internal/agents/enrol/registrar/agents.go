package registrar

import (
	"context"
	"errors"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/installation/agent"
)

// ErrRefused is wrapped in an error from Agents when the database has rejected an
// operation. Such an operation isn't retried.
var ErrRefused = errors.New("refused by the agent database")

// NewAgent is the database row of a newly registered agent.
type NewAgent struct {
	ID         agent.ID
	Name       string
	RegisterIP string // IP address without prefix length, or "any"
	Key        agent.Secret
	Groups     []string // nil if none were requested; the first keep-alive then assigns a group
	GroupSync  string   // sync_status of its groups: "syncreq" in a cluster, else "synced"
	Added      int64    // Unix seconds
	// Committed is true if Groups was committed to the ledger together with the key. The
	// agent database then assigns the groups itself when it inserts the row.
	Committed bool
}

// Agents is the registrar's view of the agent database. An error that doesn't wrap
// ErrRefused means that the database is unreachable or that the outcome is unknown;
// Insert and Delete are then retried.
type Agents interface {
	// State returns the agent's state, without KeyHash. For an agent without a row it
	// returns the zero value and no error.
	State(ctx context.Context, id agent.ID) (enrolment.Existing, error)
	// Insert adds the row and, if a has groups, makes them the agent's only groups. It
	// must be idempotent: a retry completes a call that failed half-way.
	Insert(ctx context.Context, a NewAgent) error
	// Delete removes the row, queue/rids/ID, the agent's own database and, unless name
	// is "", queue/diff/NAME. It ignores parts that don't exist.
	Delete(ctx context.Context, id agent.ID, name string) error
}

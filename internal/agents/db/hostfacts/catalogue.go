package hostfacts

import (
	"context"

	"testudo/internal/installation/agent"
)

// Catalogue holds the facts of the agents whose last connection this node had. It is safe for
// concurrent use.
type Catalogue struct{}

// Get returns an agent's current facts of one topic. It reads the agent's database if they have changed.
func (c *Catalogue) Get(ctx context.Context, id agent.ID, topic Topics) Entry {
	return Entry{Gap: Unread}
}

// Agents returns the agents whose last connection this node had, as far as it knows.
func (c *Catalogue) Agents(ctx context.Context) []agent.ID { return nil }

// Watch keeps the Software of all agents current until stop is called. It calls changed whenever an
// agent's Entry may differ, also after its first reading and after the agent has left or been
// removed. changed must be fast, and must not call the Catalogue.
func (c *Catalogue) Watch(changed func(agent.ID)) (stop func()) { return func() {} }

package node

import (
	"context"

	"testudo/internal/agents/vulnerability/accepted"
	"testudo/internal/installation/agent"
)

// newAccepted returns this node's copy of the accepted vulnerabilities.
func newAccepted(b *base, roles *roleSwitch) *accepted.File {
	return &accepted.File{
		Home:  b.home,
		Clock: b.clock,
		NameOf: func(id agent.ID) (string, bool) {
			key, exists := b.keys.Text().Key(id)
			return key.Name, exists
		},
		Commit: func(ctx context.Context) error {
			m := roles.master()
			if m == nil {
				return errRoleChanged()
			}
			return m.files.Commit(ctx, accepted.Path)
		},
	}
}

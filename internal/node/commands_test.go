package node

import (
	"slices"
	"testing"

	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/wire"
	"testudo/internal/installation/config"
	"testudo/internal/node/remotectl"
	"testudo/internal/platform/sorted"
)

// TestCommands_HaveDecisions checks the operators' commands of a master and a worker.
func TestCommands_HaveDecisions(t *testing.T) {
	t.Parallel()
	var names [][]string
	for _, role := range []config.Role{config.Master, config.Worker} {
		n := newShapeHome(t, role).build("")
		names = append(names, sorted.Keys(n.handlers(n.roles.latest())))
		for name, handle := range n.roles.latest().commands.Operator {
			if handle == nil {
				t.Errorf("the %s has no handler for %s", role, name)
			}
		}
		n.Close()
	}
	if !slices.Equal(names[0], names[1]) {
		t.Errorf("a master has the commands %q, and a worker %q; give both roles' parts the same", names[0], names[1])
	}
	for _, name := range names[0] {
		if !member.HasDecisionOn(name) {
			t.Errorf("may a joined worker send %s? Put it in one of the two lists of member/restrict.go", name)
		}
		if !remotectl.HasDecisionOn(name) {
			t.Errorf("who may send %s with --url? Put it in one of the two lists of remotectl/table.go", name)
		}
		if _, err := wire.AppendFrame(nil, nil, wire.Frame{Command: name}); err != nil {
			t.Errorf("%s can't be sent: %v", name, err)
		}
	}
}

package node

import (
	"testing"

	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/cluster/transport/wire"
	"testudo/internal/node/remotectl"
)

func TestCommands_HaveDecisions(t *testing.T) {
	for _, c := range operatorCommands {
		if !member.HasDecisionOn(c.Name) {
			t.Errorf("may a joined worker send %s? Put it in one of the two lists of member/restrict.go", c.Name)
		}
		if !remotectl.HasDecisionOn(c.Name) {
			t.Errorf("who may send %s with --url? Put it in one of the two lists of remotectl/table.go", c.Name)
		}
		if _, err := wire.AppendFrame(nil, nil, wire.Frame{Command: c.Name}); err != nil {
			t.Errorf("%s can't be sent: %v", c.Name, err)
		}
	}
}

func TestCommands_MatchTheirHandlers(t *testing.T) {
	master, worker := new(masterRole).handlers(), new(workerRole).handlers(nil)
	for _, c := range operatorCommands {
		needsMaster := c.OnWorker != operator.Answered || worker[c.Name] != nil
		if hasHandler := master[c.Name] != nil; hasHandler != needsMaster {
			t.Errorf("%s has a handler in only one role", c.Name)
		}
		delete(master, c.Name)
		delete(worker, c.Name)
	}
	if len(master)+len(worker) > 0 {
		t.Errorf("operatorCommands lacks %v and %v", master, worker)
	}
}

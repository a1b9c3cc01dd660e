package node

import (
	"time"

	"testudo/internal/cluster/exchange/why"
)

// strandedAfter is how long a member waits for a master, before it serves agents with the
// files that it has.
const strandedAfter = 10 * time.Second

// election returns nil unless this node is master-eligible.
func (n *Node) election() *why.Election { return n.failover.Report().Election() }

// electionForHealth is election for /readyz, which leaves out a nil interface.
func (n *Node) electionForHealth() any {
	if e := n.election(); e != nil {
		return e
	}
	return nil
}

// knownEligible returns the master-eligible nodes that this node follows as a worker.
func (n *Node) knownEligible() (names []string) {
	for _, m := range n.failover.Report().Masters {
		if !m.Witness {
			names = append(names, m.Name)
		}
	}
	return names
}

// isStranded reports whether e is the view of a member that has been without a master for
// strandedAfter. Its home has the files of an earlier master, and it can't get newer ones.
func isStranded(e *why.Election) bool {
	return e != nil && len(e.Eligible) > 0 && !e.ChangesPossible && time.Since(e.Since) >= strandedAfter
}

package node

import (
	"time"

	"testudo/internal/cluster/why"
)

// strandedAfter is how long a member waits for a master after its start, before it serves
// agents with the files that it has.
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

// isStranded reports whether this node is a member that has found no master since its
// start. Its home has the files of an earlier master, and no better ones are to be had.
func (n *Node) isStranded() bool {
	if time.Since(n.built) < strandedAfter {
		return false
	}
	e := n.election()
	return e != nil && len(e.Eligible) > 0 && !e.ChangesPossible
}

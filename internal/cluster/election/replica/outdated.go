package replica

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"testudo/internal/platform/buildinfo"
)

// This file keeps nodes of a release before buildinfo.PreviousRelease out of this node's elections
// (docs/internals/masters.md#releases). Their reports still count, because one may tell of a
// master or a promotion.

const outdatedProblem = "runs " + buildinfo.Outdated + "; upgrade it to " + buildinfo.PreviousRelease + " first"

// errOutdated is the answer to an outdated node's request, and the error of a request to such a node.
var errOutdated = errors.New("the node " + outdatedProblem)

// isOutdated reports whether the sender is older than buildinfo.PreviousRelease. Testudo 0.5 is the
// first that names its release. An operator's request has no report, and so no address.
func (r report) isOutdated() bool { return r.Release == "" && r.Address != "" }

// noteRelease remembers whether the member that has sent a report is outdated, because raft's
// messages don't show it.
func (r *Replica) noteRelease(peer report) {
	name := nameOf(peer.ID)
	_, isMember := findServer(membersOf(r.current()), withName(name))
	isOutdated := isMember && peer.isOutdated()
	r.mu.Lock()
	isNew := isOutdated && !r.outdated[name]
	if isOutdated {
		r.outdated[name] = true
	} else {
		delete(r.outdated, name)
	}
	r.mu.Unlock()
	if isNew {
		r.cfg.Log.Error(fmt.Sprintf("This node holds no elections with %s, which %s", name, outdatedProblem))
	}
}

// isOutdated reports whether the member's last report came from an outdated release.
func (r *Replica) isOutdated(id raft.ServerID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.outdated[nameOf(id)]
}

// checkReleases returns an error if an outdated node has answered.
func (a answers) checkReleases() error {
	first := ""
	for _, peer := range a.reports {
		if name := nameOf(peer.ID); peer.isOutdated() && (first == "" || name < first) {
			first = name
		}
	}
	if first == "" {
		return nil
	}
	return fmt.Errorf("node %s %s", first, outdatedProblem)
}

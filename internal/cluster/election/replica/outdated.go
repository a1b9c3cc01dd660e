package replica

import (
	"bytes"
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

// seatDefinition is the field report.Seat in gob's definition of the type. Testudo 0.4 names no
// release, but is the first with this field. gob omits empty values, so only the definition shows it.
const seatDefinition = "\x01\x04Seat\x01\x0c\x00"

// streamHead keeps the first bytes of a gob stream, which define the types of its messages.
type streamHead []byte

// Write implements io.Writer.
func (h *streamHead) Write(p []byte) (int, error) {
	const size = 2048
	*h = append(*h, p[:min(len(p), size-len(*h))]...)
	return len(p), nil
}

// markOutdated sets report.outdated in a message that has come from the stream.
func (h *streamHead) markOutdated(message any) {
	var sender *report
	switch m := message.(type) {
	case *controlRequest:
		sender = &m.Node
	case *controlResponse:
		sender = &m.Node
	default:
		return
	}
	sender.outdated = sender.Release == "" && !bytes.Contains(*h, []byte(seatDefinition))
}

// noteRelease remembers whether the member that has sent a report is outdated, because raft's
// messages don't show it.
func (r *Replica) noteRelease(peer report) {
	name := nameOf(peer.ID)
	_, isMember := findServer(membersOf(r.current()), withName(name))
	isOutdated := isMember && peer.outdated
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
		if name := nameOf(peer.ID); peer.outdated && (first == "" || name < first) {
			first = name
		}
	}
	if first == "" {
		return nil
	}
	return fmt.Errorf("node %s %s", first, outdatedProblem)
}

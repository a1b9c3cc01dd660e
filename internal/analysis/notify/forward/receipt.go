package forward

import (
	"time"

	"testudo/internal/platform/credential"
)

// Receipt says that a command has delivered alerts to a destination in the node's place.
type Receipt struct {
	Destination string `json:"destination"`
	// The destination has got all alerts of this period. It is zero for a sample.
	Since time.Time `json:"since,omitzero"`
	Until time.Time `json:"until,omitzero"`
	// MayStillFail means that the receipt doesn't prove that the node can reach the destination:
	// the command has failed later, or has used other settings than the node.
	MayStillFail bool `json:"may_still_fail,omitempty"`
}

// Accept ends the conditions that a receipt disproves.
func (p *Pool) Accept(r Receipt) {
	all, _ := p.current()
	for _, f := range all {
		if f.d.Name == r.Destination {
			f.accept(r)
			f.warnIfFailing()
			f.warnOfLosses()
		}
	}
}

func (f *Forwarder) accept(r Receipt) {
	digest, _ := credential.Digest(f.d.Files) // as in Pool.Use
	isReachable := !r.MayStillFail && digest == f.digest
	f.mu.Lock()
	defer f.mu.Unlock()
	if isReachable && f.d.expires() && f.oldest.IsZero() { // otherwise the node's next attempt decides
		f.failure = nil
		f.status.Error = ""
	}
	since := r.Since.Add(time.Millisecond - time.Nanosecond) // rounds up, so that no unsent alert is included
	f.lost.subtract(span{since.UnixMilli(), r.Until.UnixMilli()})
}

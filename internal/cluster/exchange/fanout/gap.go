package fanout

import (
	"context"
	"errors"
	"slices"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/logging"
)

// Reason says why a node has given no answer.
type Reason string

// Values of Reason.
const (
	Absent    Reason = "absent"    // the node isn't connected
	TooOld    Reason = "too_old"   // its Testudo lacks the feature
	Wazuh     Reason = "wazuh"     // it runs Wazuh
	TimedOut  Reason = "timed_out" // it is connected, but hasn't answered in time
	Malformed Reason = "malformed" // its answer is too long, unreadable or impossible
	Failed    Reason = "failed"    // it has answered with an error
)

// Errors that stand for a Reason. Each is a clause about the node.
var (
	ErrAbsent    = errors.New("it isn't connected")
	ErrMalformed = errors.New("its answer is malformed")
	ErrTooLong   = errors.New("its answer is too long")

	errTooOld = errors.New("it runs an older Testudo")
	errWazuh  = errors.New("it runs Wazuh")

	errDiskStalls = errors.New("its disk doesn't answer")
)

// Gap is a node that an answer lacks.
type Gap struct {
	Node   string `json:"node"`
	Reason Reason `json:"reason"`
	Detail string `json:"detail"` // the reason as a clause for operators, such as "it isn't connected"
}

// NewGap returns the gap of a node whose answer has failed with err.
func NewGap(node string, err error) Gap {
	gap := Gap{Node: node, Reason: Failed, Detail: logging.Printable(err.Error())}
	_, isRemote := errors.AsType[*session.RemoteError](err)
	switch {
	case isRemote: // first, because a peer can send any error code
		gap.Detail = "it gives no answer: " + gap.Detail
	case errors.Is(err, ErrAbsent):
		gap.Reason = Absent
	case errors.Is(err, session.ErrClosed):
		gap.Reason = Absent
		gap.Detail = "it disconnected before it answered"
	case errors.Is(err, errTooOld):
		gap.Reason = TooOld
	case errors.Is(err, errWazuh):
		gap.Reason = Wazuh
	case errors.Is(err, ErrMalformed), errors.Is(err, ErrTooLong):
		gap.Reason = Malformed
	case errors.Is(err, errDiskStalls):
		gap.Reason = TimedOut
	case errors.Is(err, context.DeadlineExceeded), errcode.Has(err, errcode.RequestTimeout):
		gap.Reason = TimedOut
		gap.Detail = "it doesn't answer in time"
	}
	return gap
}

// IsUnsupported reports whether the node's program can't answer, so that asking again won't help.
func (g Gap) IsUnsupported() bool { return g.Reason == TooOld || g.Reason == Wazuh }

// WithFailure adds a gap for a node that has reported a failure in its answer. It adds none if detail
// is empty or the node has a gap. A master of Testudo 0.4 reports all its gaps in that way.
func WithFailure(gaps []Gap, node, detail string) []Gap {
	if detail == "" || slices.ContainsFunc(gaps, func(g Gap) bool { return g.Node == node }) {
		return gaps
	}
	return append(slices.Clip(gaps), Gap{Node: node, Reason: Failed, Detail: detail})
}

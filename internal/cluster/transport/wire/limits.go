package wire

import (
	"fmt"
	"time"
)

// Limits bounds the memory that a peer can make a Decoder use (docs/internals/hostile-peers.md).
type Limits struct {
	FrameBytes      int           // longest encoded payload of one frame; 0 or more than MaxFrame means MaxFrame
	DividedMessages int           // number of incomplete multi-frame messages; 0 refuses them all
	DividedBytes    int64         // total encoded size of all incomplete multi-frame messages
	DividedAge      time.Duration // time from a message's first frame to its last; 0 means no limit
}

// DefaultLimits returns the limits for a peer that has sent its hello.
func DefaultLimits() Limits {
	return Limits{FrameBytes: MaxFrame, DividedMessages: 10, DividedBytes: 256 << 20, DividedAge: time.Minute}
}

// Values of RefusedError.Reason. The set is small and fixed, so they can be used as metric
// labels.
const (
	ReasonTooLarge     = "too_large"     // a frame longer than Limits.FrameBytes
	ReasonDividedCount = "divided_count" // more incomplete messages than Limits.DividedMessages
	ReasonDividedBytes = "divided_bytes" // more bytes than Limits.DividedBytes
	ReasonDividedAge   = "divided_age"   // a message is still incomplete after Limits.DividedAge
	ReasonToken        = "token"         // a payload that fails decryption
)

// A RefusedError reports that the peer broke a rule or a limit. The Decoder reads
// nothing further.
type RefusedError struct {
	Reason  string // one of the Reason constants
	Counter uint32
	Command string // arbitrary bytes from the peer
	Length  int64  // size of the frame's payload, or of the divided message so far
	Err     error  // ErrToken, ErrSealed or ErrTokenPolicy for a bad payload; otherwise nil
}

// Error returns a message that contains the unescaped command. Escape it before logging it.
func (e *RefusedError) Error() string {
	s := fmt.Sprintf("frame '%s' of %d bytes refused: %s", e.Command, e.Length, e.Reason)
	if e.Err != nil {
		s += ": " + e.Err.Error()
	}
	return s
}

// Unwrap returns e.Err.
func (e *RefusedError) Unwrap() error { return e.Err }

package agentinfo

import (
	"slices"
	"strconv"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/platform/lazyregexp"
)

// minLead is the smallest clock difference that is corrected. Smaller ones can't be
// measured, because Fernet timestamps are in whole seconds and requests take time.
const minLead = 3 * time.Second

// clockPayload returns the payload with which a worker asks for permission to send. For
// a Testudo master it is the worker's Unix time in milliseconds, because frames between
// Testudo nodes carry no timestamp. Otherwise it is empty.
func clockPayload(s *session.Session) []byte {
	if !s.PeerHas(session.FeatureAgents) {
		return nil
	}
	return strconv.AppendInt(nil, time.Now().UnixMilli(), 10)
}

// measureLead returns how far a worker's clock is ahead of ours. A Testudo worker sends
// its time in payload (see clockPayload). Otherwise measureLead uses the timestamp that
// Fernet encryption puts into the worker's last frame. It returns 0 if there is
// neither.
func measureLead(s *session.Session, payload []byte) time.Duration {
	if millis, err := strconv.ParseInt(string(payload), 10, 64); err == nil {
		return time.Until(time.UnixMilli(millis))
	}
	return s.TokenLead()
}

// workerClock holds the last two measurements of how far a worker's clock is ahead of
// ours. The greater one is used, because a delayed request makes the worker's clock
// look slow.
type workerClock []time.Duration

func (c *workerClock) add(lead time.Duration) { *c = append((*c)[max(len(*c)-1, 0):], lead) }

// lead returns how many seconds the worker's clock is ahead of ours.
func (c *workerClock) lead() int64 {
	if len(*c) == 0 || slices.Max(*c).Abs() < minLead {
		return 0
	}
	return int64(slices.Max(*c).Round(time.Second) / time.Second)
}

// These expressions capture the timestamps in a chunk of agent data. wholeTimes is for
// complete rows in JSON. briefTimes is for the compact rows that hold only the fields
// that change often (docs/internals/extensions.md).
var (
	wholeTimes = lazyregexp.New(`"(?:last_keepalive|disconnection_time)": ?(\d+)`)
	briefTimes = lazyregexp.New(`\d+ (\d+|-) [a-z] (\d+|-) [^;]*;`)
)

// toOwnTime converts a timestamp from a clock that is lead seconds ahead to this node's
// clock. The result is never later than now.
func toOwnTime(at, lead, now int64) int64 { return min(max(at-lead, 1), now) }

// toOwnClock returns the chunk with lead subtracted from its timestamps, capped at the
// current time. A timestamp of 0 means "never" and is kept.
func toOwnClock(chunk []byte, times *lazyregexp.Regexp, lead int64) []byte {
	if lead == 0 {
		return chunk
	}
	out, done, now := make([]byte, 0, len(chunk)), 0, time.Now().Unix()
	for _, match := range times.FindAllSubmatchIndex(chunk, -1) {
		for span := range slices.Chunk(match[2:], 2) {
			at, err := strconv.ParseInt(string(chunk[span[0]:span[1]]), 10, 64)
			if err != nil || at == 0 {
				continue
			}
			out = strconv.AppendInt(append(out, chunk[done:span[0]]...), toOwnTime(at, lead, now), 10)
			done = span[1]
		}
	}
	return append(out, chunk[done:]...)
}

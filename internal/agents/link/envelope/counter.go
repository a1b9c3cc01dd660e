package envelope

import (
	"strconv"
	"strings"
)

// maxLocal is the highest value of Counter.Local. After it, Local restarts at 1 and
// Global is incremented.
const maxLocal = 9997

// Counter is a sender's message sequence number. The zero value precedes the first
// message.
type Counter struct {
	Global uint32
	Local  uint32 // 1 to 9997
}

// Next returns the counter of the following message.
func (c Counter) Next() Counter {
	if c.Local >= maxLocal {
		return Counter{Global: c.Global + 1, Local: 1}
	}
	return Counter{Global: c.Global, Local: c.Local + 1}
}

// Number returns how many messages the sender has numbered, up to the one with this counter.
func (c Counter) Number() uint64 { return uint64(c.Global)*maxLocal + uint64(c.Local) }

// IsEarly reports whether the sender has sent at most two messages before, too few to include a report.
func (c Counter) IsEarly() bool { return c.Number() <= 3 }

// After reports whether c is later than o.
func (c Counter) After(o Counter) bool {
	return c.Global > o.Global || c.Global == o.Global && c.Local > o.Local
}

// String formats c as it is stored in queue/rids: "3:17:".
func (c Counter) String() string {
	return strconv.FormatUint(uint64(c.Global), 10) + ":" + strconv.FormatUint(uint64(c.Local), 10) + ":"
}

// ParseCounter parses the content of a file in queue/rids. Empty text is the zero
// Counter, and anything after the second colon is ignored. ok is false if the text is
// malformed.
func ParseCounter(text string) (c Counter, ok bool) {
	if text == "" {
		return Counter{}, true
	}
	global, rest, ok := strings.Cut(text, ":")
	if !ok {
		return Counter{}, false
	}
	local, _, ok := strings.Cut(rest, ":")
	if !ok {
		return Counter{}, false
	}
	g, err := strconv.ParseUint(global, 10, 32)
	if err != nil {
		return Counter{}, false
	}
	l, err := strconv.ParseUint(local, 10, 32)
	if err != nil {
		return Counter{}, false
	}
	return Counter{Global: uint32(g), Local: uint32(l)}, true
}

// parseDigits parses a decimal number; ok is false if it contains a non-digit.
func parseDigits(digits []byte) (n uint64, ok bool) {
	for _, c := range digits {
		if c < '0' || c > '9' {
			return 0, false
		}
		n = n*10 + uint64(c-'0')
	}
	return n, true
}

// appendDigits appends the last width decimal digits of n, padded with leading zeros.
func appendDigits(dst []byte, n uint32, width int) []byte {
	start := len(dst)
	for range width {
		dst = append(dst, '0')
	}
	for i := len(dst) - 1; i >= start; i-- {
		dst[i] += byte(n % 10)
		n /= 10
	}
	return dst
}

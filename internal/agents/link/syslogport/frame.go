package syslogport

import (
	"bytes"
	"errors"
	"io"

	"testudo/internal/platform/lazyregexp"
)

// maxCountDigits limits the digits of an octet count (a message's length prefix), so that a
// wrong count can't make us skip gigabytes of input.
const maxCountDigits = 7

// framing is how a connection separates its messages (RFC 6587, section 3.4).
type framing uint8

const (
	undecided framing = iota
	byLineFeed
	byNUL
	byCount
)

// framer splits a stream into messages. The first message decides the framing.
type framer struct {
	from io.Reader
	lose func(why Loss) // called for each message that is cut or dropped

	framing framing
	buffer  []byte
	data    []byte // the part of buffer that has been read but not consumed
	err     error  // error of the last read
}

func newFramer(from io.Reader, lose func(Loss)) *framer {
	return &framer{from: from, lose: lose, buffer: make([]byte, maxLine+1)}
}

// fill reads more data. It returns false if the stream has ended or the buffer is full.
func (f *framer) fill() bool {
	have := len(f.data)
	if f.err != nil || have == len(f.buffer) {
		return false
	}
	if cap(f.data) != cap(f.buffer) { // move the unread data to the start of the buffer
		copy(f.buffer, f.data)
	}
	var n int
	n, f.err = io.ReadAtLeast(f.from, f.buffer[have:], 1)
	f.data = f.buffer[:have+n]
	return n > 0
}

// take consumes n bytes and returns them.
func (f *framer) take(n int) (taken []byte) {
	taken, f.data = f.data[:n], f.data[n:]
	return taken
}

// run calls deliver with each message, until the stream ends or its framing is lost.
// deliver must not retain the message.
func (f *framer) run(deliver func(message []byte)) {
	for len(f.data) > 0 || f.fill() {
		if f.framing == undecided {
			f.framing = f.detect()
		}
		if f.framing != byCount || f.data[0] == '<' { // a sender may switch from octet counts to trailers (RFC 6587, 3.4.3)
			f.untilTrailer(deliver)
		} else if !f.counted(deliver) {
			return
		}
	}
}

// detect infers the connection's framing from its first message. It picks byNUL if the
// first NUL is followed by "<" or by nothing, and no earlier line feed is followed by "<".
// A "<" marks the start of another message.
func (f *framer) detect() framing {
	if f.beginsWithCount() {
		return byCount
	}
	for trailerIndex(f.data) < 0 && f.fill() {
	}
	before, after, found := bytes.Cut(f.data, []byte{0})
	if found && (len(after) == 0 || after[0] == '<') && !bytes.Contains(before, []byte("\n<")) {
		return byNUL
	}
	return byLineFeed
}

var (
	stampStart = lazyregexp.New(`^(\w{3} [ \d]?\d \d\d:|\d{4}-\d\d-\d\dT)`)
	countStart = lazyregexp.New(`^(\d+ |\d*$)`)
)

// beginsWithCount reports whether the data starts with an octet count, as opposed to a line
// that merely starts with a number.
//
// Normally "<PRI>" follows the count, but rsyslog's file templates omit it. Without
// "<PRI>", a timestamp must follow the count. The counted bytes must also contain no line
// feed, and end at the next count or at the end of the data.
func (f *framer) beginsWithCount() bool {
	count, width := f.count()
	if width == 0 || !f.has(width+1) {
		return false
	}
	if f.data[width] == '<' {
		return f.has(width+2) && isDigit(f.data[width+1])
	}
	end := width + count
	for len(f.data) < end && trailerIndex(f.data) < 0 && f.fill() {
	}
	return len(f.data) >= end && trailerIndex(f.data[:end-1]) < 0 && stampStart.Match(f.data[width:end]) && countStart.Match(f.data[end:])
}

// has reads until n bytes are buffered, and reports whether it got them.
func (f *framer) has(n int) bool {
	for len(f.data) < n && f.fill() {
	}
	return len(f.data) >= n
}

// count parses the "COUNT " prefix of the data. width is the length of the prefix, or 0 if
// there is no prefix.
func (f *framer) count() (count, width int) {
	for i := 0; i <= maxCountDigits && f.has(i+1); i++ {
		c := f.data[i]
		if c == ' ' && count > 0 {
			return count, i + 1
		}
		if !isDigit(c) {
			break
		}
		count = count*10 + int(c-'0')
	}
	return 0, 0
}

// counted consumes one message with an octet count. It returns false if the framing is lost.
func (f *framer) counted(deliver func([]byte)) bool {
	if c := f.data[0]; c == '\n' || c == '\r' || c == 0 { // skip a trailer, which some senders add after the counted bytes
		f.take(1)
		return true
	}
	count, width := f.count()
	if width == 0 && f.err != nil { // the stream ended in the middle of the length prefix
		f.lose(Unfinished)
		return false
	}
	if width == 0 {
		f.lose(BadCount)
		return false
	}
	f.take(width)
	kept := min(count, maxLine)
	if !f.has(kept) {
		f.lose(Unfinished)
		return false
	}
	deliver(f.take(kept))
	if count -= kept; count > 0 {
		f.lose(TooLong)
	}
	for count > 0 && f.has(1) {
		count -= len(f.take(min(count, len(f.data))))
	}
	return true
}

// untilTrailer consumes one message that ends with a trailer, or with the stream.
func (f *framer) untilTrailer(deliver func([]byte)) {
	if f.data[0] == 0 { // skip a NUL: it is padding, or the second half of "\n\x00"
		f.take(1)
		return
	}
	switch end := f.findTrailer(); {
	case end >= 0:
		deliver(f.take(end + 1)[:end])
	case len(f.data) > maxLine:
		deliver(f.data[:maxLine])
		f.lose(TooLong)
		for end < 0 && len(f.data) > 0 {
			f.data = nil
			end = f.findTrailer()
		}
		f.take(end + 1)
	case errors.Is(f.err, io.EOF):
		deliver(f.take(len(f.data)))
	default: // drop the truncated message, because it could name the wrong address or user
		f.data = nil
		f.lose(Unfinished)
	}
}

// findTrailer reads until the data has a trailer, and returns its index. It returns -1 if
// the stream ends or the buffer is full before that.
func (f *framer) findTrailer() int {
	for searched := 0; ; {
		var i int
		if f.framing == byNUL {
			i = bytes.IndexByte(f.data[searched:], 0)
		} else {
			i = trailerIndex(f.data[searched:])
		}
		if i >= 0 {
			return searched + i
		}
		searched = len(f.data)
		if !f.fill() {
			return -1
		}
	}
}

// trailerIndex returns the index of the line feed or NUL that ends the first message, or
// -1. Within a complete line, a NUL ends the message only if "<", the start of a priority,
// follows it.
func trailerIndex(data []byte) int {
	line, _, isComplete := bytes.Cut(data, []byte("\n"))
	if !isComplete {
		return bytes.IndexByte(line, 0)
	}
	if i := bytes.Index(line, []byte("\x00<")); i >= 0 {
		return i
	}
	return len(line)
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

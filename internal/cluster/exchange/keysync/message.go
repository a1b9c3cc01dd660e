package keysync

import (
	"encoding/binary"
	"errors"
	"time"

	"testudo/internal/installation/home"
	"testudo/internal/installation/keytable"
)

// Feature is offered by both ends of the exchange. Package filesync leaves client.keys out of a
// session that has it.
const Feature = "keys"

// The commands, all sent by the worker. Every number is a uvarint.
const (
	// cmdFollow: CHECKSUM WAIT SETTLED. The reply is a verdict, and for verdictEdits CHECKSUM {EDIT}.
	// The master waits up to WAIT milliseconds for news. If SETTLED is 0, the worker doesn't know
	// that it is in step, so that is news too. A second cmdFollow ends the wait.
	//
	//	EDIT = COMPACT COUNT {AT LEN} LEN APPENDED
	cmdFollow = "t_keys"
	// cmdList has no payload. The reply is CHECKSUM {HASH LEN}: the chunks of the master's file.
	cmdList = "t_keys_list"
	// cmdFetch: {AT LEN}. The reply is {LEN BYTES}. A piece is cut short at the end of the file.
	cmdFetch = "t_keys_get"
)

// The verdicts on a worker's checksum.
const (
	verdictEdits   = iota // the edits follow; none if the worker is in step
	verdictUnknown        // the worker must repair its file
	verdictNotYet         // the master hasn't checked its own file yet
	verdictHeld           // the master holds back its file, and has released no earlier version
)

const (
	// maxWait bounds how long the master keeps a cmdFollow unanswered.
	maxWait = 10 * time.Second
	// maxFetch bounds the bytes and the pieces that one cmdFetch asks for.
	maxFetch, maxPieces = 1 << 20, 256
)

var errMalformed = errors.New("malformed message about keys")

// message builds a payload.
type message []byte

func (m message) number(n uint64) message { return binary.AppendUvarint(m, n) }
func (m message) size(n int) message      { return m.number(uint64(n)) }
func (m message) bytes(b []byte) message  { return append(m.size(len(b)), b...) }

func (m message) flag(set bool) message {
	if set {
		return m.size(1)
	}
	return m.size(0)
}

func (m message) spans(spans []keytable.Span) message {
	for _, s := range spans {
		m = m.size(s.At).size(s.Len)
	}
	return m
}

func (m message) edit(e keytable.Edit) message {
	return m.flag(e.Compact).size(len(e.Wipe)).spans(e.Wipe).bytes(e.Append)
}

// reader parses a payload. After an error it returns zeros.
type reader struct {
	rest []byte
	err  error
}

func (r *reader) more() bool { return r.err == nil && len(r.rest) > 0 }

func (r *reader) fail() { r.rest, r.err = nil, errMalformed }

func (r *reader) number() uint64 {
	n, length := binary.Uvarint(r.rest)
	if length <= 0 {
		r.fail()
		return 0
	}
	r.rest = r.rest[length:]
	return n
}

// size reads a number that may not exceed limit.
func (r *reader) size(limit int) int {
	n := r.number()
	if n > uint64(limit) {
		r.fail()
		return 0
	}
	return int(n)
}

func (r *reader) bytes() []byte {
	n := r.size(home.MaxKeysSize)
	if n > len(r.rest) {
		r.fail()
		return nil
	}
	b := r.rest[:n:n]
	r.rest = r.rest[n:]
	return b
}

func (r *reader) span() keytable.Span {
	return keytable.Span{At: r.size(home.MaxKeysSize), Len: r.size(home.MaxKeysSize)}
}

func (r *reader) edits() (edits []keytable.Edit) {
	for r.more() {
		e := keytable.Edit{Compact: r.size(1) == 1}
		for count := r.size(len(r.rest)); count > 0 && r.err == nil; count-- {
			e.Wipe = append(e.Wipe, r.span())
		}
		e.Append = r.bytes()
		edits = append(edits, e)
	}
	return edits
}

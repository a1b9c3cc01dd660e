package enrolport

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/platform/timeorder"
)

const (
	// settleTime is how long the server waits for more data when a request lacks only
	// its newline.
	settleTime = 100 * time.Millisecond
	// firstRead is the initial size of the request buffer, in bytes.
	firstRead = 1024
)

// errNothing is returned when the client sent no request.
var errNothing = errors.New("no request received")

// readRequest reads one request, which may arrive in several pieces. If the request is
// still incomplete at the deadline (end), it returns the data read so far. The callback
// until must set the connection's read deadline. The callback heard is called whenever
// data has arrived.
func readRequest(in io.Reader, end time.Time, until func(time.Time) error, heard func()) ([]byte, error) {
	if err := until(end); err != nil {
		return nil, err
	}
	line := make([]byte, 0, firstRead)
	for {
		if len(line) == cap(line) {
			larger := make([]byte, len(line), min(4*cap(line), enrolment.MaxLine))
			copy(larger, line)
			line = larger
		}
		n, err := in.Read(line[len(line):cap(line)])
		line = line[:len(line)+n]
		if err != nil {
			return line, readEnded(len(line), err)
		}
		heard()
		switch reached := extentOf(line); {
		case reached == complete, len(line) == enrolment.MaxLine:
			return line, nil
		case reached == maybeComplete:
			err = until(timeorder.Earlier(end, time.Now().Add(settleTime)))
		default:
			err = until(end)
		}
		if err != nil {
			return nil, err
		}
	}
}

// readEnded converts the error that stopped the reading of a request after n bytes. For
// a timeout or EOF it returns nil, or errNothing if n is 0. It returns other errors
// unchanged.
func readEnded(n int, err error) error {
	switch {
	case !isTimeout(err) && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF):
		return err
	case n == 0:
		return errNothing
	}
	return nil
}

const (
	passwordWord = "OSSEC PASS: " //nolint:gosec // a field prefix, not a credential
	nameWord     = "OSSEC A:'"
)

// fieldPrefixes are the prefixes of the optional fields that may follow the agent's
// name in a request.
var fieldPrefixes = [...]string{" V:'", " G:'", " IP:'", " K:'"}

// extent describes how much of a request has arrived.
type extent int

const (
	partial       extent = iota // more data is needed
	maybeComplete               // the request is complete, but optional fields may follow
	complete                    // further data would not change the request
)

// extentOf returns how much of a request has arrived. Agents end a request with a
// newline, but the protocol doesn't require one
// (docs/internals/enrolment-messages.md#the-request). The result doesn't depend on
// whether the password is correct.
func extentOf(line []byte) extent {
	if bytes.HasSuffix(line, []byte("\n")) {
		return complete
	}
	rest := string(line)
	if strings.HasPrefix(rest, passwordWord) {
		// The password may contain any text, so skip to the name field.
		i := strings.Index(rest, nameWord)
		if i < 0 {
			return partial
		}
		rest = rest[i:]
	}
	after, named := strings.CutPrefix(rest, nameWord)
	switch {
	case !named && (strings.HasPrefix(nameWord, rest) || strings.HasPrefix(passwordWord, rest)):
		return partial
	case !named:
		return complete // invalid request: more data wouldn't help
	}
	return extentOfParts(after)
}

// extentOfParts returns how much of a request has arrived, judging by the agent's name
// and the optional fields that follow it. rest is the text after the name's opening
// quote.
func extentOfParts(rest string) extent {
	for {
		_, tail, closed := strings.Cut(rest, "'")
		if !closed {
			return partial
		}
		if tail == "" {
			return maybeComplete
		}
		var follows bool
		for _, part := range fieldPrefixes {
			if rest, follows = strings.CutPrefix(tail, part); follows {
				break
			}
			if strings.HasPrefix(part, tail) {
				return partial
			}
		}
		if !follows {
			return complete
		}
	}
}

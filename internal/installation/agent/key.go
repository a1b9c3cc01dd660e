package agent

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"iter"
	"log/slog"
	"strings"
)

// hidden is what a secret shows of itself.
const hidden = "***"

// Secret is the key that a node shares with an agent. It never shows itself in a
// log, an error or a printed value; Reveal is the only way to it.
type Secret struct {
	_    [0]func() // it is compared with Equal: == would compare places
	text *string   // nil: ""
}

// NewSecret wraps the text of a key.
func NewSecret(text string) Secret {
	if text == "" {
		return Secret{}
	}
	return Secret{text: &text}
}

// Reveal returns the text of the key.
func (s Secret) Reveal() string {
	if s.text == nil {
		return ""
	}
	return *s.text
}

// Equal tells whether two are the same key.
func (s Secret) Equal(o Secret) bool { return s.Reveal() == o.Reveal() }

// Missing tells whether there is no key.
func (s Secret) Missing() bool { return s.text == nil }

// String hides the key.
func (Secret) String() string { return hidden }

// GoString hides the key.
func (Secret) GoString() string { return hidden }

// Format hides the key, whatever the verb.
func (Secret) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, hidden) }

// LogValue hides the key.
func (Secret) LogValue() slog.Value { return slog.StringValue(hidden) }

// MarshalText hides the key.
func (Secret) MarshalText() ([]byte, error) { return []byte(hidden), nil }

// Key is one line of client.keys.
type Key struct {
	ID      ID
	Text    string // the id as written: "7" and "007" are two lines
	Name    string // without the mark of a removed agent
	Address string // "any", an address or a network; without the mark '!'
	Secret  Secret
	Removed bool // the line is kept, the agent is gone
}

// Line returns the line of an agent that is not removed, without a line end. It holds
// the secret in the clear.
func (k Key) Line() string { return k.Text + " " + k.Name + " " + k.Address + " " + k.Secret.Reveal() }

// MaxKeyLine is the length in bytes of the longest valid line, without its end.
const MaxKeyLine = 4096

// KeyLimits bounds what ReadKeys takes in. A zero value means the default.
type KeyLimits struct {
	Keys int // lines that count, at most; 4,000,000 unless set
	Line int // bytes of one line, at most; MaxKeyLine unless set
	Bad  int // reports of bad lines, at most; 100 unless set. Further bad lines are skipped silently
}

func (l KeyLimits) withDefaults() KeyLimits {
	if l.Keys <= 0 {
		l.Keys = 4_000_000
	}
	if l.Line <= 0 {
		l.Line = MaxKeyLine
	}
	if l.Bad <= 0 {
		l.Bad = 100
	}
	return l
}

var (
	// ErrTooManyKeys is returned when a file has more lines than KeyLimits.Keys.
	ErrTooManyKeys = errors.New("too many keys")

	// ErrKeyLine is in a LineError when the line has not the four parts id, name,
	// address and key.
	ErrKeyLine = errors.New("not of the form \"ID NAME ADDRESS KEY\"")

	// ErrKeyLineLong is in a LineError when the line is longer than KeyLimits.Line.
	ErrKeyLineLong = errors.New("line too long")
)

// LineError says what is wrong with a line. It never holds any of its text,
// which may be a key.
type LineError struct {
	Line int // from 1
	Err  error
}

// Error names the line and what is wrong with it.
func (e LineError) Error() string { return fmt.Sprintf("line %d: %v", e.Line, e.Err) }

// Unwrap returns what is wrong with the line.
func (e LineError) Unwrap() error { return e.Err }

// ReadKeys reads the lines of client.keys (docs/enrolment.md §8) and gives each
// key to take, in the order of the file; removed agents are among them. Lines that
// begin with '#' or a blank, and empty ones, do not count. A bad line is reported
// and passed over. The file may have any form that CleanKeys knows. err is of the
// reader, ErrTooManyKeys, or a LineError with ErrKeysUnreadable.
func ReadKeys(r io.Reader, limits KeyLimits, take func(Key)) (bad []LineError, err error) {
	limits = limits.withDefaults()
	b := bufio.NewReaderSize(&unixLines{from: r}, limits.Line+2)
	sample, err := b.Peek(encodingSample)
	if err == nil || errors.Is(err, io.EOF) {
		err = CheckKeysEncoding(string(sample))
	}
	if err != nil {
		return nil, err
	}
	for number, keys := 1, 0; ; number++ {
		text, readErr := readLine(b)
		last := errors.Is(readErr, io.EOF)
		if readErr != nil && !last {
			return bad, readErr
		}
		switch line := parseKeyLine(text, limits.Line); {
		case line.Err != nil && len(bad) < limits.Bad:
			bad = append(bad, LineError{Line: number, Err: line.Err})
		case line.HasKey && keys >= limits.Keys:
			return bad, fmt.Errorf("%w: more than %d", ErrTooManyKeys, limits.Keys)
		case line.HasKey:
			keys++
			take(line.Key)
		}
		if last && keys == 0 && len(bad) > 0 {
			return nil, LineError{bad[0].Line, fmt.Errorf("%w: %w", ErrKeysUnreadable, bad[0].Err)}
		}
		if last {
			return bad, nil
		}
	}
}

// readLine returns a line without its end, cut to the size of the buffer.
func readLine(b *bufio.Reader) (string, error) {
	data, err := b.ReadSlice('\n')
	line := strings.TrimSuffix(string(data), "\n")
	for errors.Is(err, bufio.ErrBufferFull) {
		_, err = b.ReadSlice('\n')
	}
	return line, err
}

// KeyLine is any line of client.keys: a key, a comment, an empty line or a bad one.
type KeyLine struct {
	Number int    // from 1
	Raw    string // as in the file, with its line end
	Clean  string // as CleanKeys writes it, without a line end
	Key    Key    // valid if HasKey
	HasKey bool
	Err    error // why the line is bad, without any of its text
}

// Format hides the line, which may hold a secret.
func (KeyLine) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, hidden) }

// KeyLines yields every line of the text of client.keys, parsed as by ReadKeys. It is
// for callers that write the file again and must keep the lines without a key. It
// doesn't check the encoding or the number of keys.
func KeyLines(text string) iter.Seq[KeyLine] {
	return func(yield func(KeyLine) bool) {
		number := 0
		for rest := range strings.Lines(text) {
			for rest != "" { // more than once only if a CR alone ends a line
				end := strings.IndexByte(rest, '\r') + 1
				if end == 0 || rest[end:] == "\n" {
					end = len(rest)
				}
				line := parseKeyLine(strings.TrimRight(rest[:end], "\r\n"), MaxKeyLine)
				number++
				line.Number, line.Raw, rest = number, rest[:end], rest[end:]
				if !yield(line) {
					return
				}
			}
		}
	}
}

// parseKeyLine parses a line without its end. A line longer than limit bytes is bad.
func parseKeyLine(text string, limit int) (line KeyLine) {
	line.Clean = cleanKeyLine(text)
	if len(text) > limit {
		line.Err = ErrKeyLineLong
		return line
	}
	line.Key, line.HasKey, line.Err = ParseKey(line.Clean)
	return line
}

// ParseKey reads one line of client.keys, without its end. counts is false for a
// line that ReadKeys passes over; the error is of a bad one and holds none of its
// text.
func ParseKey(line string) (key Key, counts bool, err error) {
	if line == "" || line[0] == '#' || line[0] == ' ' {
		return Key{}, false, nil
	}
	var parts [4]string
	for i, rest, more := 0, line, true; i < len(parts) && more; i++ {
		parts[i], rest, more = strings.Cut(rest, " ")
	}
	if parts[1] == "" || parts[2] == "" || parts[3] == "" || strings.Contains(line, "\x00") {
		return Key{}, false, ErrKeyLine
	}
	id, err := ParseID(parts[0])
	if err != nil {
		return Key{}, false, err
	}
	name, removed := parts[1], false
	if name[0] == '!' || name[0] == '#' {
		name, removed = name[1:], true
	}
	return Key{
		ID:      id,
		Text:    parts[0],
		Name:    name,
		Address: strings.TrimPrefix(parts[2], "!"),
		Secret:  NewSecret(parts[3]),
		Removed: removed,
	}, true, nil
}

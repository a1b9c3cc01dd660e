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

// hidden is printed in place of a secret.
const hidden = "***"

// Secret is the key that a node shares with an agent. Logs, errors and fmt print it as
// "***"; only Reveal returns the text.
type Secret struct {
	_    [0]func() // forbids ==, which would compare pointers; use Equal
	text *string   // nil if empty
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

// Equal reports whether s and o are the same key.
func (s Secret) Equal(o Secret) bool { return s.Reveal() == o.Reveal() }

// Missing reports whether the key is empty.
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
	Text    string // the id as written in the file; "7" and "007" count as different keys
	Name    string // without the '!' or '#' that marks a removed agent
	Address string // "any", an address or a network; without a leading '!'
	Secret  Secret
	Removed bool // the agent was removed, but its line is kept
}

// Line returns the client.keys line of an active agent, without a newline. It contains
// the secret in plain text.
func (k Key) Line() string { return k.Text + " " + k.Name + " " + k.Address + " " + k.Secret.Reveal() }

// MaxKeyLine is the maximum length of a line of client.keys in bytes, not counting the
// newline.
const MaxKeyLine = 4096

// KeyLimits bounds the input of ReadKeys. Zero fields get their defaults.
type KeyLimits struct {
	Keys int // maximum number of keys; default 4,000,000
	Line int // maximum length of a line in bytes; default MaxKeyLine
	Bad  int // maximum number of bad lines to report; default 100. The rest are skipped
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
	// ErrTooManyKeys is returned when a file has more keys than KeyLimits.Keys allows.
	ErrTooManyKeys = errors.New("too many keys")

	// ErrKeyLine is wrapped in a LineError for a line that lacks the id, name, address
	// or key.
	ErrKeyLine = errors.New("not of the form \"ID NAME ADDRESS KEY\"")

	// ErrKeyLineLong is wrapped in a LineError for a line longer than KeyLimits.Line.
	ErrKeyLineLong = errors.New("line too long")
)

// LineError reports a bad line of client.keys. It never includes the line's text, which
// may hold a key.
type LineError struct {
	Line int // line number, starting at 1
	Err  error
}

// Error returns the line number and the cause.
func (e LineError) Error() string { return fmt.Sprintf("line %d: %v", e.Line, e.Err) }

// Unwrap returns the cause.
func (e LineError) Unwrap() error { return e.Err }

// ReadKeys parses client.keys (docs/internals/client-keys.md) and calls take for each
// key in file order, including those of removed agents. It ignores empty lines and
// lines that begin with '#' or a space. It skips malformed lines and lists them in the
// result bad. It tolerates all the formatting errors that CleanKeys repairs, such as CR
// LF line ends.
//
// err is the reader's error, ErrTooManyKeys, or a LineError that wraps
// ErrKeysUnreadable.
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

// readLine returns the next line without its newline. A line that doesn't fit in the
// buffer is truncated.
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
	Number int    // line number, starting at 1
	Raw    string // the line exactly as in the file, including the newline
	Clean  string // the line as normalised by CleanKeys, without a newline
	Key    Key    // valid if HasKey
	HasKey bool
	Err    error // why the line is malformed; never includes the line's text
}

// Format hides the line, which may hold a secret.
func (KeyLine) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, hidden) }

// KeyLines parses the text of client.keys as ReadKeys does, but yields every line. It
// is for callers that rewrite the file and must preserve comments and other lines
// without a key. It doesn't check the encoding or the number of keys.
func KeyLines(text string) iter.Seq[KeyLine] {
	return func(yield func(KeyLine) bool) {
		number := 0
		for rest := range strings.Lines(text) {
			for rest != "" { // strings.Lines splits only at LF; split again at each bare CR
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

// parseKeyLine parses a line that has no newline. A line longer than limit bytes gets
// ErrKeyLineLong.
func parseKeyLine(text string, limit int) (line KeyLine) {
	line.Clean = cleanKeyLine(text)
	if len(text) > limit {
		line.Err = ErrKeyLineLong
		return line
	}
	line.Key, line.HasKey, line.Err = ParseKey(line.Clean)
	return line
}

// ParseKey parses one line of client.keys, without its newline. The boolean result is
// true if the line holds a key, and false for a comment, an empty line or a malformed
// line. The error never includes the line's text.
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

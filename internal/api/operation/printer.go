package operation

import (
	"bytes"
	"io"

	"testudo/internal/platform/jsontext"
)

// pieceSize is the number of bytes that a printer collects before it writes them.
const pieceSize = 64 << 10

// printer formats JSON as the API sends it, without decoding it: with a space after each
// comma and colon, or indented by three spaces. Timestamps of the cluster protocol
// become strings.
type printer struct {
	pretty bool
	w      io.Writer // if nil, all output stays in buf

	buf     []byte
	written int64
	err     error // the first error of w
	depth   int
	opened  bool // the last token was an opening bracket; only kept if pretty
}

// print formats the next part of a valid JSON text. A part must not end within a token.
func (p *printer) print(text []byte) {
	if p.pretty {
		p.indent(text)
		return
	}
	from := 0 // text[from:i] is right as it is, and not copied yet
	for i := 0; i < len(text); {
		switch text[i] {
		case '"':
			i += stringLen(text[i:])
		case ',', ':':
			if i++; i < len(text) && text[i] == ' ' {
				i++
				continue
			}
			p.write(text[from:i])
			p.buf, from = append(p.buf, ' '), i
		case ' ', '\t', '\r', '\n':
			p.write(text[from:i])
			i++
			from = i
		case '{':
			stamp, n := timestamp(text[i:])
			if n == 0 {
				i++
				continue
			}
			p.write(text[from:i])
			p.writeTimestamp(stamp)
			i += n
			from = i
		default:
			i++
		}
	}
	p.write(text[from:])
}

// indent is print for pretty output.
func (p *printer) indent(text []byte) {
	for n := 0; len(text) > 0; text = text[n:] {
		c := text[0]
		n = 1
		switch c {
		case ' ', '\t', '\r', '\n':
			continue
		case '}', ']':
			if p.depth--; !p.opened {
				p.newLine()
			}
		default:
			if p.opened {
				p.newLine()
			}
		}
		p.opened = false
		if stamp, size := timestamp(text); size > 0 {
			p.writeTimestamp(stamp)
			n = size
			continue
		}
		if c == '"' {
			n = stringLen(text)
		}
		p.write(text[:n])
		switch c {
		case '{', '[':
			p.depth++
			p.opened = true
		case ',':
			p.newLine()
		case ':':
			p.buf = append(p.buf, ' ')
		}
	}
}

func (p *printer) newLine() {
	p.buf = append(p.buf, '\n')
	for range p.depth {
		p.buf = append(p.buf, "   "...)
	}
}

// write adds text to the output unchanged.
func (p *printer) write(text []byte) {
	if p.w == nil || len(p.buf)+len(text) <= pieceSize {
		p.buf = append(p.buf, text...)
		return
	}
	p.flush()
	if len(text) > pieceSize {
		p.send(text)
		return
	}
	p.buf = append(p.buf, text...)
}

// flush writes the collected output to p.w.
func (p *printer) flush() {
	p.send(p.buf)
	p.buf = p.buf[:0]
}

func (p *printer) send(text []byte) {
	if p.err == nil && len(text) > 0 {
		var n int
		n, p.err = p.w.Write(text)
		p.written += int64(n)
	}
}

// writeTimestamp writes a time in ISO 8601 as a string. A time without a zone is in UTC.
func (p *printer) writeTimestamp(stamp []byte) {
	p.buf = append(append(p.buf, '"'), stamp...)
	if _, clock, ok := bytes.Cut(stamp, []byte("T")); ok && !bytes.ContainsAny(clock, "+-Z") {
		p.buf = append(p.buf, 'Z')
	}
	p.buf = append(p.buf, '"')
}

// stringLen returns the length of the JSON string at the start of text, with its quotes.
func stringLen(text []byte) int {
	for i := 1; i < len(text); {
		switch i += jsontext.PlainPrefix(text[i:]); {
		case i == len(text):
		case text[i] == '"':
			return i + 1
		case text[i] == '\\':
			i += 2
		default:
			i++
		}
	}
	return len(text)
}

// timestamp returns the content and the length of the `__wazuh_datetime__` object at the
// start of text. The length is 0 if text starts with anything else.
func timestamp(text []byte) (stamp []byte, n int) {
	const start = `{"__wazuh_datetime__"`
	if len(text) < len(start) || string(text[:len(start)]) != start {
		return nil, 0
	}
	s := jsontext.NewScanner(text[len(start):], jsontext.Shallow)
	s.Colon()
	stamp, _ = s.RawString()
	if !s.Accept("}") || !s.OK() {
		return nil, 0
	}
	return stamp, len(start) + s.Offset()
}

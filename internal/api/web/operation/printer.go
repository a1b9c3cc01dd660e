package operation

import (
	"io"
	"time"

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
	err     error // first error from writing to w
	depth   int
	opened  bool // the last token was an opening bracket; tracked only if pretty is set
}

// print formats the next part of a valid JSON text. A part must not end within a token.
func (p *printer) print(text []byte) {
	if p.pretty {
		p.indent(text)
		return
	}
	buf, from := p.buf, 0 // text[from:i] needs no change, and isn't copied yet
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '"':
			i += stringLen(text[i:]) - 1
		case ',', ':':
			if i+1 < len(text) && text[i+1] == ' ' {
				i++
			} else {
				buf, from = append(append(buf, text[from:i+1]...), ' '), i+1
			}
			if len(buf)+i-from >= pieceSize {
				buf, from = p.drain(append(buf, text[from:i+1]...)), i+1
			}
		case ' ', '\t', '\r', '\n':
			buf, from = append(buf, text[from:i]...), i+1
		case '{':
			if stamp, n := timestamp(text[i:]); n > 0 {
				buf, from = appendTimestamp(append(buf, text[from:i]...), stamp), i+n
				i = from - 1
			}
		}
	}
	buf = append(buf, text[from:]...)
	p.buf = buf
}

// indent is like print, but indents the output.
func (p *printer) indent(text []byte) {
	var n int // length of the token at the start of text
	for ; len(text) > 0; text = text[n:] {
		c := text[0]
		n = 1
		switch c {
		case ' ', '\t', '\r', '\n':
			continue
		case '}', ']':
			p.depth--
			if !p.opened {
				p.newLine()
			}
		default:
			if p.opened {
				p.newLine()
			}
		}
		p.opened = false
		if stamp, size := timestamp(text); size > 0 {
			p.buf, n = appendTimestamp(p.buf, stamp), size
			continue
		}
		if c == '"' {
			n = stringLen(text)
		}
		p.buf = append(p.buf, text[:n]...)
		switch c {
		case '{', '[':
			p.depth++
			p.opened = true
		case ',':
			p.newLine()
			if len(p.buf) >= pieceSize {
				p.buf = p.drain(p.buf)
			}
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

// drain writes buf to p.w and returns it emptied. Without a writer it returns buf as it is.
func (p *printer) drain(buf []byte) []byte {
	if p.w == nil {
		return buf
	}
	if p.err == nil {
		var n int
		n, p.err = p.w.Write(buf)
		p.written += int64(n)
	}
	return buf[:0]
}

// appendTimestamp appends a time in ISO 8601 as a string. A time without a zone is in UTC.
func appendTimestamp(buf, stamp []byte) []byte {
	const zoneSize = len("+00:00")
	buf = append(append(buf, '"'), stamp...)
	if n := len(stamp); n > len(time.DateOnly) && stamp[n-zoneSize] != '+' && stamp[n-zoneSize] != '-' && stamp[n-1] != 'Z' {
		buf = append(buf, 'Z')
	}
	return append(buf, '"')
}

// stringLen returns the length of the JSON string at the start of text, with its quotes.
func stringLen(text []byte) int {
	for i := 1; i < len(text); i++ {
		if i += jsontext.PlainPrefix(text[i:]); i == len(text) {
			break
		}
		switch text[i] {
		case '"':
			return i + 1
		case '\\':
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

package textfile

import (
	"bytes"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

// wideEncoding is UTF-16 or UTF-32 in one byte order.
type wideEncoding struct {
	name  string
	mark  string // the byte-order mark, which is as long as a code unit
	low   int    // index of a code unit's least significant byte
	codec encoding.Encoding
}

// wideEncodings lists the encodings to try, in order. UTF-32 comes first, because the
// byte-order mark of UTF-32LE begins with that of UTF-16LE.
var wideEncodings = []*wideEncoding{
	{"UTF-32LE", "\xff\xfe\x00\x00", 0, utf32.UTF32(utf32.LittleEndian, utf32.IgnoreBOM)},
	{"UTF-32BE", "\x00\x00\xfe\xff", 3, utf32.UTF32(utf32.BigEndian, utf32.IgnoreBOM)},
	{"UTF-16LE", "\xff\xfe", 0, unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)},
	{"UTF-16BE", "\xfe\xff", 1, unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)},
}

// sampleSize is the number of leading bytes that are examined to detect a text's
// encoding and line ends.
const sampleSize = 64 << 10

// WideEncoding detects UTF-16 or UTF-32 from the first bytes of a text, and returns that
// encoding or else nil. The encoding treats a byte-order mark as an ordinary character.
func WideEncoding(data []byte) encoding.Encoding {
	if e := detect(data); e != nil {
		return e.codec
	}
	return nil
}

// detect returns the encoding of a text that begins with data. It returns nil for UTF-8
// and legacy code pages.
func detect(data []byte) *wideEncoding {
	for _, e := range wideEncodings {
		if bytes.HasPrefix(data, []byte(e.mark)) {
			return e
		}
	}
	sample := data[:min(len(data), sampleSize)]
	if bytes.IndexByte(sample, 0) < 0 {
		return nil
	}
	for _, e := range wideEncodings {
		if e.fits(sample) {
			return e
		}
	}
	return nil
}

// fits reports whether a sample without a byte-order mark appears to be in this
// encoding. It requires that:
//   - no code unit is zero;
//   - at least two units, and at least an eighth of all units, are ASCII characters;
//   - no single-byte line feed comes before the second ASCII unit. This rules out a
//     UTF-8 file to which UTF-16 text was appended.
func (e *wideEncoding) fits(sample []byte) bool {
	size := len(e.mark)
	units, ascii := len(sample)/size, 0
	for ; len(sample) >= size; sample = sample[size:] {
		unit := sample[:size]
		switch zeros := bytes.Count(unit, []byte{0}); {
		case zeros == size:
			return false
		case zeros == size-1 && unit[e.low] != 0:
			ascii++
		case ascii < 2 && bytes.IndexByte(unit, '\n') >= 0:
			return false
		}
	}
	return ascii > 1 && ascii*8 >= units
}

// decode converts data to UTF-8. If data is invalid, ok is false and text stops at the
// first invalid sequence.
func (e *wideEncoding) decode(data []byte) (text []byte, ok bool) {
	// The decoders silently replace invalid input with U+FFFD. To detect that, encode
	// the result again and compare.
	text, err := e.codec.NewDecoder().Bytes(data)
	if err != nil {
		return nil, false
	}
	if back, err := e.codec.NewEncoder().Bytes(text); err != nil || !bytes.Equal(back, data) {
		text, _, _ = bytes.Cut(text, []byte("\ufffd"))
		return text, false
	}
	return text, !endsInNarrowLine(data)
}

// endsInNarrowLine reports whether a line of plain ASCII was appended to UTF-16 or
// UTF-32 text, as "echo >>" does. Such a line would decode to Chinese characters.
func endsInNarrowLine(data []byte) bool {
	const shortest = 3
	line, ok := bytes.CutSuffix(data, []byte("\n"))
	if !ok || len(line) < shortest {
		return false
	}
	return !bytes.ContainsFunc(line[len(line)-shortest:], func(r rune) bool { return r != '\r' && (r < ' ' || r > '~') })
}

package localfile

import (
	"strings"

	"testudo/internal/analysis/event/unwrap"
	"testudo/internal/installation/config"
)

// This file reads JSON arrays of records, which needn't consist of lines (docs/reference/inputs.md#arrays).
// After a damaged record, the file is read line by line. A position includes the place within the array, so a
// crash neither loses nor repeats a record.

// chunk is the result of one read.
type chunk struct {
	data   []byte // data[before] is at the tail's offset
	before int
	text   string // data[before:]
	units  string // text with one byte for each code unit; see form.narrow
	isFull bool   // the read has filled the buffer
}

// narrow replaces each code unit of UTF-16 or UTF-32 with a byte that has the same role in JSON.
func (f *form) narrow(text string) string {
	width := len(f.newline)
	if width == 1 {
		return text
	}
	low := strings.IndexByte(f.newline, '\n')
	units := make([]byte, len(text)/width)
	for i := range units {
		unit := text[i*width : (i+1)*width]
		switch significant := strings.Trim(unit, "\x00"); {
		case significant == "\xff\xfe", significant == "\xfe\xff": // a byte-order mark
			units[i] = ' '
		case significant == unit[low:low+1] && unit[low] < 0x80:
			units[i] = unit[low]
		default:
			units[i] = '?'
		}
	}
	return string(units)
}

// decodeUnits decodes the first n code units of text.
func (f *form) decodeUnits(text string, n int) string { return f.decode(text[:n*len(f.newline)]) }

// readArray sends the next record if c.text[used:] begins or continues an array, and returns the
// number of bytes consumed.
func (t *tail) readArray(s *sender, c *chunk, used int) (length int, outcome unwrap.Outcome) {
	width := len(t.form.newline)
	units := c.units[used/width:]
	rest := c.text[used:]
	mark := len(units) - len(strings.TrimPrefix(units, "\ufeff"))
	units, rest = units[mark:], rest[mark:]
	isInside := t.at.Array.IsInside()
	switch {
	case isInside && units == "":
		return 0, unwrap.Drained
	case !isInside && !t.mayOpenArray(units, rest):
		return 0, unwrap.NotArray
	}

	var step unwrap.Step
	if !isInside {
		step.End = t.wholeArray(units, rest)
	}
	isWhole := step.End > 0
	if !isWhole {
		step = t.at.Array.Next(units, c.isFull && used == 0)
	}
	if step.Outcome == unwrap.Incomplete && !c.isFull {
		t.partial = strings.Clone(strings.TrimRight(t.form.decode(rest), "\r\n"))
	}
	if step.Outcome != unwrap.Advanced {
		return 0, step.Outcome
	}

	length = mark + step.End*width
	after := positionAfter(c.data[:c.before+used+length], t.at.Offset+int64(used+length))
	after.Array = t.at.Array
	t.at.Sent = 0
	t.resumeAt(s, after)
	text := t.form.decode(rest[step.Start*width : step.End*width])
	if !isWhole {
		text = unwrap.Compact(text)
	}
	s.send(t.section, t.out, s.withoutNUL(t.out, text))
	return length, unwrap.Advanced
}

// maxIndent bounds the search for the first bracket of an array.
const maxIndent = 256

// mayOpenArray reports whether an array can begin with the next line. units is rest after narrow.
func (t *tail) mayOpenArray(units, rest string) bool {
	switch t.section.Format {
	case config.FormatAudit, config.FormatLines, config.FormatRegex:
		return false
	}
	head := units[:min(len(units), maxIndent)]
	if t.at.InLongLine || !unwrap.MayBeArray(head) {
		return false
	}
	indent := head[:strings.IndexAny(head, "[{")]
	if strings.ContainsAny(indent, "\r\n") {
		return false // the bracket is on a later line
	}
	line, _, _ := strings.Cut(units, "\n")
	wereRecordsSent := t.at.Sent > 0 && strings.Contains(line, "}") && t.at.Sent == len(t.form.decodeUnits(rest, len(line)))
	return !wereRecordsSent
}

// wholeArray returns the length in units of the next line if it is an array that the analysis should
// split, and else 0. Rules that were written for the whole line then still see it.
func (t *tail) wholeArray(units, rest string) int {
	const roomForLabels = 4 << 10
	line, _, _ := strings.Cut(units, "\n")
	text := t.form.decodeUnits(rest, len(line))
	s := t.section
	hasFilters := len(s.ignore)+len(s.restrict) > 0
	fits := len(t.out.prefix)+len(text)+roomForLabels <= maxMessage
	if hasFilters || !fits || s.Format == config.FormatJSON && !isObject(text) || unwrap.Records(text) == nil {
		return 0
	}
	return len(line)
}

package unwrap

import (
	"strings"

	"testudo/internal/platform/jsontext"
)

// Cursor reads arrays of records from a file, whatever their size and line ends. It holds no text,
// so a reader can save it with its offset. The zero value is outside of an array.
type Cursor struct {
	Place   Place   `json:"place"`
	Skipped Nesting `json:"skipped,omitzero"` // not zero within the rest of a record that was too long
}

// Place says in which kind of array a Cursor is. Its values are saved.
type Place uint8

const (
	outside   Place = iota
	inArray         // at the top level
	inWrapper       // in a member of an object
)

// Nesting is the state of the search for the end of a JSON object.
type Nesting struct {
	Depth    uint16 `json:"depth"`
	InString bool   `json:"in_string"`
	Last     byte   `json:"last"` // the last byte other than white space; 0 after an escape
}

// Outcome says why Cursor.Next has returned.
type Outcome uint8

// The outcomes.
const (
	Advanced   Outcome = iota // the step may have an event
	NotArray                  // the text is no array, or a damaged one: read its next line as usual
	Incomplete                // the text ends within a record or an opening
	Drained                   // the text has only punctuation
)

// Step is the result of Cursor.Next.
type Step struct {
	Outcome    Outcome
	Start, End int // the event is text[Start:End], and may be empty; the next step begins at End
}

// IsInside reports whether an array is open.
func (c *Cursor) IsInside() bool { return c.Place != outside }

// Next reads one step from text. Outside of an array, text must begin with a line. isFull says that
// the caller can't offer a longer text; a record that doesn't fit is then cut.
func (c *Cursor) Next(text string, isFull bool) Step {
	switch {
	case c.Place == outside:
		return c.open(text, isFull)
	case c.Skipped.Depth > 0:
		end, outcome := c.Skipped.scan(text)
		switch outcome {
		case Advanced:
			c.Skipped = Nesting{}
		case NotArray:
			*c = Cursor{}
		default:
		}
		return Step{Start: end, End: end}
	}

	rest := strings.TrimLeft(text, blanks+",")
	start := len(text) - len(rest)
	switch {
	case start > 0 && isFull:
		return Step{Start: start, End: start}
	case rest == "":
		return Step{Outcome: Drained}
	case rest[0] == ']':
		return c.close(text, start+1, isFull)
	case rest[0] != '{':
		return c.leave(start)
	}

	var n Nesting
	length, outcome := n.scan(rest)
	switch {
	case outcome == NotArray:
		return c.leave(start)
	case outcome == Incomplete && !isFull:
		return Step{Outcome: Incomplete}
	case outcome == Incomplete:
		c.Skipped = n
	}
	return Step{Start: start, End: start + length}
}

// leave ends the array at an offset.
func (c *Cursor) leave(at int) Step {
	*c = Cursor{}
	return Step{Start: at, End: at}
}

// open enters the array with which text begins.
func (c *Cursor) open(text string, isFull bool) Step {
	start, mayFollow := opening(text)
	if !MayBeArray(text) || start == 0 && !mayFollow {
		return Step{Outcome: NotArray}
	}
	rest := skipBlanks(text[start:])
	if start == 0 {
		rest = rest[:min(len(rest), maxOpening)]
		isFull = isFull || len(rest) == maxOpening
	}
	length, outcome := new(Nesting).scan(rest)
	isEmpty := strings.HasPrefix(rest, "]")
	isRecord := strings.HasPrefix(rest, "{") && (outcome == Incomplete || jsontext.Validate(rest[:length], maxDepth) == nil)
	switch {
	case outcome == Incomplete && !isFull:
		return Step{Outcome: Incomplete}
	case start == 0, !isRecord && !isEmpty, isOrdinary(text):
		return Step{Outcome: NotArray}
	}
	c.Place = inArray
	if skipBlanks(text)[0] == '{' {
		c.Place = inWrapper
	}
	return Step{Start: start, End: start}
}

// isOrdinary reports whether the first line of text has complete JSON that is no array of records,
// or that other text follows.
func isOrdinary(text string) bool {
	line, _, _ := strings.Cut(text[:min(len(text), MaxLine)], "\n")
	end, outcome := new(Nesting).scan(line)
	rest := skipBlanks(line[end:])
	if outcome != Advanced {
		return false
	}
	hasOtherText := rest != "" && !MayBeArray(rest)
	return hasOtherText || Records(line[:end]) == nil
}

// close leaves the array whose "]" ends at the offset end. If members other than metadata follow,
// their text is an event.
func (c *Cursor) close(text string, end int, isFull bool) Step {
	start := end
	if c.Place == inWrapper {
		n := Nesting{Depth: 1, Last: ']'}
		length, outcome := n.scan(text[start:])
		switch {
		case outcome == Incomplete && !isFull:
			return Step{Outcome: Incomplete}
		case outcome != Advanced:
			return c.leave(start)
		}
		end += length
	}
	switch {
	case laterMembers(text[start:end]) != "":
		*c = Cursor{}
		return Step{Start: start, End: end}
	case skipBlanks(text[end:]) == "" && !isFull:
		return Step{Outcome: Drained} // some programs overwrite the closing brackets to add records
	}
	return c.leave(end)
}

// scan returns the offset at which the outermost bracket closes. It checks just enough of JSON to
// notice when other lines follow a truncated object, and then returns NotArray.
func (n *Nesting) scan(text string) (end int, outcome Outcome) {
	for i := range len(text) {
		c := text[i]
		switch {
		case n.InString && c == '\n':
			return i, NotArray
		case n.InString && n.Last == '\\':
			c = 0
		case c == '"':
			n.InString = !n.InString
		case n.InString:
		case c <= ' ':
			continue
		case c == '{' || c == '[':
			startsValue := n.Depth == 0 || n.Last == ':' || n.Last == ',' || n.Last == '['
			if !startsValue || n.Depth >= maxDepth {
				return i, NotArray
			}
			n.Depth++
		case n.Depth == 0:
			return i, NotArray
		case c == '}' || c == ']':
			n.Depth--
			if n.Depth == 0 {
				return i + 1, Advanced
			}
		case strings.IndexByte(":,0123456789+-.Etruefalsn", c) < 0:
			return i, NotArray
		}
		n.Last = c
	}
	return len(text), Incomplete
}

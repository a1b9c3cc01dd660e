package secretmask

import (
	"encoding/base64"
	"encoding/hex"
	"sort"
	"strings"

	"testudo/internal/platform/lazyregexp"
)

// maxDepth bounds how many encodings may enclose a secret.
const maxDepth = 4

// search looks for secrets in a text and in the encoded texts inside it.
type search struct {
	match func(plain string) []span
	found func(secret string) // gets each secret, decoded; may be nil
	depth int
}

// decoded is a text that has been decoded from a part of its source.
type decoded struct {
	text string
	// at holds, for each byte of text and for its end, the offset in the source. If it is nil, the source
	// has the same bytes from the offset start on.
	at    []int
	start int
}

// locate returns the place of s in the source.
func (d *decoded) locate(s span) span {
	if d.at == nil {
		return span{d.start + s.start, d.start + s.end}
	}
	return span{d.at[s.start], d.at[s.end]}
}

// in returns the secrets in text.
func (s search) in(text string) []span {
	if s.depth == maxDepth {
		return s.inPlain(text)
	}
	s.depth++
	spans, text := s.inJSON(text)
	spans = append(spans, s.inPlain(text)...)
	for _, command := range append(auditCommands(text), hexCommands(text)...) {
		spans = append(spans, s.inCommand(command)...)
	}
	return append(spans, s.inPowerShell(text)...)
}

func (s search) inPlain(text string) []span {
	spans := s.match(text)
	for _, at := range spans {
		s.note(text[at.start:at.end])
	}
	return spans
}

func (s search) note(secret string) {
	if s.found != nil {
		s.found(secret)
	}
}

// inDecoded returns the places of d's secrets in its source.
func (s search) inDecoded(d *decoded) []span {
	spans := s.in(d.text)
	for i := range spans {
		spans[i] = d.locate(spans[i])
	}
	return spans
}

// inCommand returns the places in the source of the secrets in a command's arguments.
func (s search) inCommand(arguments []decoded) (spans []span) {
	var line []byte
	starts := make([]int, len(arguments))
	for i := range arguments {
		spans = append(spans, s.inDecoded(&arguments[i])...) // it may be a script, or a header
		starts[i] = len(line)
		line = append(appendWord(line, arguments[i].text), ' ')
	}
	if len(arguments) < 2 {
		return spans
	}
	for _, at := range s.match(string(line)) {
		i := sort.SearchInts(starts, at.start+1) - 1
		text := arguments[i].text
		own := span{at.start - starts[i], min(at.end-starts[i], len(text))}
		if own.start >= own.end {
			continue
		}
		isScript := strings.ContainsAny(text[:own.start], " \t\n") || i > 0 && arguments[i-1].text == "-c" && own.start > 0
		if !isScript {
			s.note(text[own.start:own.end])
			spans = append(spans, arguments[i].locate(own))
		}
	}
	return spans
}

// appendWord appends an argument as one word of the same length, without the characters that only a
// shell would act on.
func appendWord(line []byte, argument string) []byte {
	for _, c := range []byte(argument) {
		if isSpace(c) || strings.IndexByte(`"';&|`, c) >= 0 {
			c = '_'
		}
		line = append(line, c)
	}
	return line
}

// auditArgument matches an argument in an EXECVE record of auditd, a part of a long argument, or the
// decoded field of an argument. Its groups are the argument's number and its value.
var auditArgument = lazyregexp.New(`(?:(?:^|\s)a|\.execve\.a)(\d+)(?:\[\d+\])?(?:=|: )("[^"\n]*"|[^\s\x1d]+)`)

// auditCommands returns the arguments of each command in auditd's records.
func auditCommands(text string) (commands [][]decoded) {
	if !strings.Contains(text, "type=EXECVE") && !strings.Contains(text, "argc=") && !strings.Contains(text, ".execve.") {
		return nil
	}
	const maxParts = 64 // of one argument; Linux allows 128 KiB, and fills each part with 3 KiB or more
	previous, parts := "", 0
	for _, at := range auditArgument.FindAllStringSubmatchIndex(text, -1) {
		number := text[at[2]:at[3]]
		argument := auditValue(decoded{text: text[at[4]:at[5]], start: at[4]})
		last := len(commands) - 1
		if number != previous || argument.at == nil { // only hexadecimal arguments have parts
			parts = 0
		}
		switch {
		case last < 0 || number == "0":
			commands = append(commands, []decoded{argument})
		case parts > 0 && parts < maxParts:
			commands[last][len(commands[last])-1].extend(&argument)
		default:
			commands[last] = append(commands[last], argument)
		}
		previous = number
		if argument.at != nil {
			parts++
		}
	}
	return commands
}

// extend appends the next part of a long argument. A secret that spans both parts is masked with
// everything between them.
func (d *decoded) extend(part *decoded) {
	d.at = append(d.at[:len(d.text)], part.at...)
	d.text += part.text
}

// auditValue decodes a value that is either quoted or hexadecimal. It returns any other value as it is.
func auditValue(value decoded) decoded {
	if text := value.text; len(text) >= 2 && text[0] == '"' && text[len(text)-1] == '"' && value.at == nil {
		return decoded{text: text[1 : len(text)-1], start: value.start + 1}
	}
	raw, err := hex.DecodeString(value.text)
	if err != nil || strings.ContainsAny(value.text, "abcdef") {
		return value
	}
	d := decoded{text: string(raw), at: make([]int, len(raw)+1)}
	for i := range d.at {
		d.at[i] = value.locate(span{2 * i, 2 * i}).start
	}
	return d
}

const (
	minHex = 16 // digits
	// maxProctitle is the length at which Linux cuts the command line in a PROCTITLE record.
	maxProctitle = 128
)

// hexCommands decodes each hexadecimal word, such as auditd's proctitle, in which NUL separates the arguments.
func hexCommands(text string) (commands [][]decoded) {
	for start := 0; start < len(text); {
		end := start
		for end < len(text) && isAlphanumeric(text[end]) {
			end++
		}
		if end-start >= minHex {
			if d := auditValue(decoded{text: text[start:end], start: start}); d.at != nil {
				commands = append(commands, splitArguments(d))
			}
		}
		start = end + 1
	}
	return commands
}

// cutURL matches a URL that ends in what may be its password.
var cutURL = lazyregexp.New(`://[^\s/:@\x00]*:[^\s/@\x00]+$`)

func splitArguments(line decoded) (arguments []decoded) {
	if len(line.text) == maxProctitle && cutURL.MatchString(line.text) {
		line.text += "@"
		line.at = append(line.at, line.at[maxProctitle])
	}
	start := 0
	for text := range strings.SplitSeq(line.text, "\x00") {
		arguments = append(arguments, decoded{text: text, at: line.at[start:]})
		start += len(text) + 1
	}
	return arguments
}

// encodedCommand matches PowerShell's option -EncodedCommand, which may be abbreviated, with its value.
var encodedCommand = lazyregexp.New(`\s[-/][eE][a-zA-Z]*\s+\\*["']?([A-Za-z0-9+/]{24,})`)

// inPowerShell returns the encoded commands that have a secret. They are UTF-16 in base64.
func (s search) inPowerShell(text string) (spans []span) {
	lower := strings.ToLower(text)
	if !strings.Contains(lower, "powershell") && !strings.Contains(lower, "pwsh") {
		return nil
	}
	for _, at := range encodedCommand.FindAllStringSubmatchIndex(text, -1) {
		script, _ := base64.RawStdEncoding.DecodeString(text[at[2]:at[3]]) // a broken end leaves the start
		if len(s.in(strings.ReplaceAll(string(script), "\x00", ""))) > 0 {
			spans = append(spans, span{at[2], at[3]})
		}
	}
	return spans
}

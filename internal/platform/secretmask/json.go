package secretmask

import (
	"strconv"
	"strings"

	"testudo/internal/platform/lazyregexp"
)

// inJSON searches the JSON objects and arrays in a text. They may be cut off. It also returns the text with
// underscores in their place, so that a search of the rest can't mistake their punctuation for a secret's.
func (s search) inJSON(text string) (spans []span, rest string) {
	var blanked []byte
	for at := 0; at < len(text); at++ {
		if text[at] != '{' && text[at] != '[' {
			continue
		}
		r := jsonReader{search: s, text: text, at: at}
		r.read()
		if !r.hasString {
			at = r.at - 1
			continue
		}
		if blanked == nil {
			blanked = []byte(text)
		}
		for i := at; i < r.at; i++ {
			blanked[i] = '_'
		}
		spans = append(spans, r.spans...)
		at = r.at - 1
	}
	if blanked == nil {
		return nil, text
	}
	return spans, string(blanked)
}

// jsonReader finds the secrets in one object or array.
type jsonReader struct {
	search
	text string
	at   int

	spans     []span
	hasString bool
	name      string    // of the member whose value comes next; it stays for the items of an array
	arguments []decoded // the latest strings of an array, or auditd's members a0, a1 and so on
}

var (
	secretMember = lazyregexp.New(`(?i)(?:` + secretName + `|pwd|authorization|cookie)$`)
	memberWords  = strings.Split(secretWords+"|pwd|authorization|cookie", "|") // see form.keywords
	auditMember  = lazyregexp.New(`^a\d+$`)
	// scalar matches a JSON value other than a string, an array or an object.
	scalar = lazyregexp.New(`^(?:true|false|null|[-+.\deE]+)`)
)

// read advances to the end of the object or array, or to the first byte that can't be JSON.
func (r *jsonReader) read() {
	defer r.endCommand()
	var open []byte // the opening brackets
	for r.at < len(r.text) {
		c := r.text[r.at]
		size := 1
		switch {
		case c == '"':
			r.readString(open[len(open)-1] == '[')
			continue
		case c == '{' || c == '[':
			r.endCommand()
			open = append(open, c)
		case c == '}' || c == ']':
			r.endCommand()
			r.name = ""
			open = open[:len(open)-1]
		case c != ',' && c != ':' && !isSpace(c):
			size = len(scalar.FindString(r.text[r.at:]))
		}
		r.at += size
		if size == 0 || len(open) == 0 {
			return
		}
	}
}

func (r *jsonReader) readString(isItem bool) {
	r.hasString = true
	value, end := unquote(r.text, r.at+1)
	r.at = end
	if strings.HasPrefix(strings.TrimLeft(r.text[end:], " \t\r\n"), ":") {
		r.name = value.text
		r.spans = append(r.spans, r.inDecoded(&value)...) // a decoder may have made a name of a whole argument
		return
	}
	switch {
	case isSecretMember(r.name, value.text):
		r.note(value.text)
		r.spans = append(r.spans, value.locate(span{0, len(value.text)}))
	case isItem:
		r.arguments = append(r.arguments, value)
	case auditMember.MatchString(r.name):
		r.arguments = append(r.arguments, auditValue(value))
	default:
		r.spans = append(r.spans, r.inDecoded(&value)...)
	}
}

func isSecretMember(name, value string) bool {
	name = strings.ToLower(name)
	if strings.HasSuffix(name, "pwd") && strings.HasPrefix(value, "/") { // the shell's directory
		return false
	}
	return hasKeyword(name, memberWords) && secretMember.MatchString(name) && !isHarmless(value)
}

func (r *jsonReader) endCommand() {
	r.spans = append(r.spans, r.inCommand(r.arguments)...)
	r.arguments = nil
}

// unquote decodes the JSON string whose content begins at an offset. end follows its closing quote.
func unquote(source string, start int) (value decoded, end int) {
	end = start
	for end < len(source) && source[end] != '"' {
		if source[end] == '\\' {
			end++
		}
		end++
	}
	content := source[start:min(end, len(source))]
	end = min(end+1, len(source))
	if !strings.Contains(content, `\`) {
		return decoded{text: content, start: start}, end
	}
	text := make([]byte, 0, len(content))
	value.at = make([]int, 0, len(content)+1)
	for i := 0; i < len(content); {
		c, size := unescape(content[i:])
		text = append(text, c)
		value.at = append(value.at, start+i)
		i += size
	}
	value.text = string(text)
	value.at = append(value.at, start+len(content))
	return value, end
}

// unescape returns the first byte of a JSON string's content, and the length of its escape. An escaped
// character beyond ASCII becomes a question mark, which is as good for finding secrets.
func unescape(content string) (c byte, size int) {
	const unicodeSize = len(`\u0000`)
	if content[0] != '\\' || len(content) == 1 {
		return content[0], 1
	}
	if content[1] == 'u' && len(content) >= unicodeSize {
		if code, err := strconv.ParseUint(content[2:unicodeSize], 16, 7); err == nil {
			return byte(code), unicodeSize
		}
		return '?', unicodeSize
	}
	if i := strings.IndexByte("bfnrt", content[1]); i >= 0 {
		return "\b\f\n\r\t"[i], 2
	}
	return content[1], 2
}

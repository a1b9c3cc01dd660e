package forward

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"testudo/internal/platform/cjson"
	"testudo/internal/platform/jsontext"
)

// cutMark ends a value that was shortened.
const cutMark = "...[cut]"

// Shorten returns text, or else its start and cutMark in at most longest bytes. It cuts
// between characters.
func Shorten(text string, longest int) string {
	if len(text) <= longest {
		return text
	}
	end := max(longest-len(cutMark), 0)
	for first := max(end-utf8.UTFMax+1, 0); end > first && !utf8.RuneStart(text[end]); {
		end--
	}
	return text[:end] + cutMark
}

// Fit returns the fullest message of at most limit bytes, or nil if there is none. render
// returns a new message whose values are shortened to longest bytes, which is at least
// shortest. Only the longest values thus lose anything.
func Fit(limit, shortest int, render func(longest int) []byte) (best []byte) {
	for low, high := shortest, limit; low <= high; {
		middle := (low + high) / 2
		if message := render(middle); len(message) <= limit {
			best = message
			low = middle + 1
		} else {
			high = middle - 1
		}
	}
	return best
}

// essentials are the members that an alert keeps if it has too many for a message.
var essentials = strings.Fields("timestamp rule level description id sigma author agent name manager full_log location")

// usefulText is the length in bytes below which JSON prefers dropping members to
// shortening texts.
const usefulText = 80

// JSON returns an alert of alerts.json in at most limit bytes, which must be 512 or more.
// The result is valid UTF-8 without control characters, even if Wazuh wrote the record.
// If the alert is longer, JSON shortens its texts, adds "truncated":true and sets a.CutTo.
func (a *Alert) JSON(limit int) []byte {
	if whole := escapeControls([]byte(a.Record)); len(whole) <= limit {
		return whole
	}
	root := a.Tree()
	var keep []string
	render := func(longest int) []byte {
		object := appendShortened(nil, root, longest, keep)
		return escapeControls(append(object[:len(object)-1], `,"truncated":true}`...))
	}
	a.CutTo = limit
	if object := Fit(limit, usefulText, render); object != nil {
		return object
	}
	keep = essentials
	if object := Fit(limit, 0, render); object != nil {
		return object
	}
	return []byte(`{"truncated":true}`)
}

// appendShortened appends v with its texts shortened to longest bytes. Unless keep is nil,
// objects keep only the members that it names.
func appendShortened(dst []byte, v cjson.Value, longest int, keep []string) []byte {
	brackets := "[]"
	switch {
	case v.IsString():
		return jsontext.AppendValid(dst, Shorten(v.Text(), longest))
	case v.IsObject():
		brackets = "{}"
	case !v.IsArray():
		return v.Append(dst)
	}
	dst = append(dst, brackets[0])
	start := len(dst)
	for item := range v.All() {
		if keep != nil && !slices.Contains(keep, item.Name()) {
			continue
		}
		if len(dst) > start {
			dst = append(dst, ',')
		}
		if v.IsObject() {
			dst = append(jsontext.AppendValid(dst, item.Name()), ':')
		}
		dst = appendShortened(dst, item, longest, keep)
	}
	return append(dst, brackets[1])
}

// IsControl reports whether a terminal or a reader of lines may act on r.
func IsControl(r rune) bool {
	return r < ' ' || r >= 0x7f && r <= 0x9f || r == '\u2028' || r == '\u2029'
}

// escapeControls repairs the UTF-8 of compact JSON, and escapes the control characters that
// JSON allows in strings.
func escapeControls(text []byte) (escaped []byte) {
	for text = jsontext.RepairUTF8(text, 0); ; {
		at := bytes.IndexFunc(text, IsControl)
		if at < 0 {
			return append(escaped, text...)
		}
		r, size := utf8.DecodeRune(text[at:])
		escaped = append(escaped, text[:at]...)
		escaped = fmt.Appendf(escaped, `\u%04x`, r)
		text = text[at+size:]
	}
}

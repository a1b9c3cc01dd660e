package syslogout

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"testudo/internal/analysis/notify/forward"
)

// escaping says how a format keeps a value from ending its field or the message. A control
// character or an invalid byte without an escape of its own becomes text such as \x1b.
type escaping struct {
	quoted     string // characters that get a backslash
	lineBreaks bool   // \n and \r are escapes
}

var (
	cefHeader    = escaping{quoted: `\|`}
	cefExtension = escaping{quoted: `\=`, lineBreaks: true}
	splunkValue  = escaping{quoted: `\"`, lineBreaks: true}
	plain        = escaping{lineBreaks: true}
)

func (e escaping) append(dst []byte, value string) []byte {
	for value != "" {
		r, size := utf8.DecodeRuneInString(value)
		switch {
		case r == '\n' && e.lineBreaks:
			dst = append(dst, `\n`...)
		case r == '\r' && e.lineBreaks:
			dst = append(dst, `\r`...)
		case forward.IsControl(r) || r == utf8.RuneError && size == 1:
			for i := range size {
				dst = fmt.Appendf(e.append(dst, `\`), "x%02x", value[i])
			}
		case strings.IndexByte(e.quoted, value[0]) >= 0:
			dst = append(dst, '\\', value[0])
		default:
			dst = append(dst, value[:size]...)
		}
		value = value[size:]
	}
	return dst
}

// plainNames are the names of the default format's fields.
var plainNames = []string{"Alert Level:", "Rule:", "Location:", "classification:", "srcip:", "dstip:", "user:"}

// maskNames returns value with the colon of each field's name escaped.
func maskNames(value string) string {
	for _, name := range plainNames {
		if strings.Contains(value, name) {
			value = strings.ReplaceAll(value, name, strings.TrimSuffix(name, ":")+`\x3a`)
		}
	}
	return value
}

// appendPlainField appends a value of the default format, which a semicolon would end.
func appendPlainField(dst []byte, value string) []byte {
	return plain.append(dst, maskNames(strings.ReplaceAll(value, ";", `\x3b`)))
}

// appendPlainLog appends the log of the default format. It comes last, so it keeps its
// semicolons, and changes only if a part of it could pass for a field.
func appendPlainLog(dst []byte, log string) []byte {
	startsWith := func(name string) bool { return strings.HasPrefix(strings.TrimLeft(log, " "), name) }
	if strings.Contains(log, ";") || slices.ContainsFunc(plainNames, startsWith) {
		log = maskNames(log)
	}
	return plain.append(dst, log)
}

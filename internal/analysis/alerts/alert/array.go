package alert

import (
	"strings"

	"testudo/internal/platform/cjson"
	"testudo/internal/platform/jsontext"
)

// appendValue appends the value of a decoded field. If the whole of s is a valid JSON
// array, it is appended as an array; otherwise it is appended as a string.
func appendValue(dst []byte, s string) []byte {
	if strings.HasPrefix(s, "[") {
		var p cjson.Parser
		p.Reset(s)
		if p.Printed = dst; p.Print() && p.AtEnd() {
			return p.Printed
		}
	}
	return jsontext.AppendRaw(dst, s)
}

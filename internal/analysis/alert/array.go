package alert

import (
	"strings"

	"testudo/internal/analysis/cjson"
	"testudo/internal/platform/jsontext"
)

// appendValue appends a decoded field: as the array that it holds, if it is one
// from its first to its last byte, else as a string.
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

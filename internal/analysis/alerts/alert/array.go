package alert

import (
	"bytes"
	"strings"

	"testudo/internal/platform/cjson"
	"testudo/internal/platform/jsontext"
)

// appendValue appends the value of a decoded field. If the whole of s is a valid JSON
// array, it is appended as an array. It is appended as a string otherwise, and also if the
// array is nested too deeply or would lose the text after an escaped NUL.
func appendValue(dst []byte, s string) []byte {
	if strings.HasPrefix(s, "[") {
		var p cjson.Parser
		p.Reset(s)
		if p.Printed = dst; p.Print() && p.AtEnd() && !p.HasCutString() && !isTooDeep(p.Printed[len(dst):]) {
			return jsontext.RepairUTF8(p.Printed, len(dst))
		}
	}
	return jsontext.AppendValid(dst, s)
}

// isTooDeep reports whether an array has more than maxLevels. Counting its brackets first
// spares most arrays the slower scan.
func isTooDeep(array []byte) bool {
	return bytes.Count(array, []byte("["))+bytes.Count(array, []byte("{")) > maxLevels && jsontext.IsDeeper(array, maxLevels)
}

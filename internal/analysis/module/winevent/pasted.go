package winevent

import (
	"strings"

	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/lazyregexp"
)

// Location is the location with which agents send Windows events.
const Location = "EventChannel"

var (
	agentMessage = lazyregexp.New(`^\s*\{\s*(?:"Message"\s*:\s*"(?:[^"\\]|\\.)*"\s*,\s*)?"Event"\s*:\s*"(?:<|\\u003[cC])Event`)

	// Event Viewer indents its XML, and puts a dash before each element that can be folded.
	viewerStart  = lazyregexp.New(`^[\s-]*<Event[ >]`)
	viewerIndent = lazyregexp.New(`>[ \t]*[\r\n]\s*(?:- *)?<`)
	lineBreaks   = strings.NewReplacer("\r", " ", "\n", " ")
)

// BeginsXML reports whether text begins like the XML of a Windows event. Sysmon for Linux writes
// the same XML, but into a log.
func BeginsXML(text string) bool {
	return viewerStart.MatchString(text) && !strings.Contains(text, `"Linux-Sysmon"`)
}

// FromPasted returns the agent's message for a Windows event that a person has pasted: such a
// message itself, or XML from Event Viewer. It returns any other text unchanged, and false.
func FromPasted(text string) (message string, isWindows bool) {
	if !BeginsXML(text) {
		return text, agentMessage.MatchString(text)
	}
	xml := viewerIndent.ReplaceAllString(strings.TrimSpace(text[strings.IndexByte(text, '<'):]), "><")
	return string(jsontext.AppendRaw([]byte(`{"Event":`), lineBreaks.Replace(xml))) + "}", true // agents replace line breaks too
}

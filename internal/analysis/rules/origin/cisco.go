package origin

import (
	"strings"

	"testudo/internal/analysis/event"
)

// ciscoName returns the name before Cisco's "%FACILITY-SEVERITY-MNEMONIC", in one of these forms:
//
//	COUNTER: NAME: TIME ZONE: %TAG   IOS; the counter is optional without a relay's header
//	TIME ZONE NAME : %TAG            ASA; the blank before the colon is optional
//	TIME NAME %TAG                   NX-OS and Threat Defense
//
// Only a relay's header may precede them, so a client can't put such a form into another log.
func ciscoName(e *event.Event) string {
	line := e.Line()
	if strings.IndexByte(line[:min(len(line), maxHeader)], '%') < 0 {
		return ""
	}
	name := nameBeforeTag(line, e.HeaderHost)
	if name == "" && (e.Program == "" || isNumber(e.Program)) { // a relay may have taken the counter for a program
		return nameBeforeTag(e.Log, "")
	}
	return name
}

// nameBeforeTag is ciscoName for a text. relayed is the host in a relay's header at its start.
func nameBeforeTag(line, relayed string) string {
	at := strings.IndexByte(line[:min(len(line), maxHeader)], '%')
	if at <= 0 || line[at-1] != ' ' || !isCiscoTag(line[at+1:]) {
		return ""
	}
	head := strings.TrimRight(event.WithoutPriority(line[:at]), " ")
	if name := iosName(head, relayed); name != "" {
		return name
	}

	isASA := strings.HasPrefix(line[at:], "%ASA-") || strings.HasPrefix(line[at:], "%FTD-")
	head, hasColon := strings.CutSuffix(head, ":")
	head, isApart := strings.CutSuffix(head, " ")
	head, name := cutLastWord(head)
	mayBeZone := hasColon && !isApart && (!isASA || isZone(name))
	if mayBeZone {
		return ""
	}
	followsTime := head == ""
	for word := range strings.FieldsSeq(head) {
		if word != relayed && !isOfStamp(word) {
			return ""
		}
		followsTime = strings.Count(word, ":") >= 2 || followsTime && isZone(word)
	}
	if !followsTime {
		return ""
	}
	return name
}

// isCiscoTag reports whether text begins like "SEC_LOGIN-4-".
func isCiscoTag(text string) bool {
	tag, _, _ := strings.Cut(text[:min(len(text), maxHeader)], " ")
	return tag != "" && 'A' <= tag[0] && tag[0] <= 'Z' && strings.Count(tag, "-") >= 2
}

// iosName returns the word of "NAME:" that begins a header or follows its counter.
func iosName(head, relayed string) string {
	mayFollow := true
	for word := range strings.FieldsSeq(head) {
		label, isLabel := strings.CutSuffix(word, ":")
		isUptime := isLabel && strings.Trim(label, "0123456789ywdh") == "" && strings.IndexAny(label, "0123456789") == 0
		switch {
		case isUptime: // or a counter
		case mayFollow && isLabel && event.IsHost(label):
			return label
		case word != relayed && !isOfStamp(word):
			return ""
		}
		mayFollow = isLabel && isNumber(label)
	}
	return ""
}

// isOfStamp reports whether a word can be a part of a time stamp.
func isOfStamp(word string) bool {
	const months = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec"
	word = strings.Trim(word, "*.:")
	isNumeric := strings.Trim(word, "0123456789:.+-TZ") == "" && word != "-" && strings.Count(word, ".") <= 1
	return isNumeric || len(word) == len("Jan") && strings.Contains(months, word) || isZone(word)
}

// isZone reports whether a word looks like "UTC" or "CEST".
func isZone(word string) bool {
	isCapitals := strings.Trim(word, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") == "" && len(word) <= len("CHAST")
	return isCapitals && (strings.HasSuffix(word, "T") || word == "UTC" || word == "MSK")
}

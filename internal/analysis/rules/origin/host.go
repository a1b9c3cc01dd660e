package origin

import (
	"cmp"
	"strings"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/platform/fold"
)

// maxHostName is in bytes.
const maxHostName = 128

// Decide sets the host of a decoded event, and what its record says about its log and its time. r is
// nil without a record. isContained means that a container has written the line, so that the line's own
// text can't name a host.
func Decide(e *event.Event, r *Record, isContained bool) {
	var shipped string
	if r != nil {
		shipped = hostName(r.host)
		r.describe(e)
	}
	var own, fallback string
	if !isContained && !IsOfJournal(e) { // the journal knows its host, whatever a program writes
		own, fallback = ownNames(e)
	}
	header := hostName(e.HeaderHost)
	isSyslog := e.IsSyslog() || r != nil && r.isOfSyslog()
	if !isContained && !isHeaderCredible(e, isSyslog) {
		header = hostOfUnusedHeader(e)
	}
	e.SetHost(cmp.Or(hostName(own), header, hostName(fallback), shipped))
}

// isHeaderCredible reports whether e.HeaderHost is a host. Many programs begin their lines with a time and
// some word, so unless the line is known to be syslog, more must speak for it.
func isHeaderCredible(e *event.Event, isSyslog bool) bool {
	isOfProduct := e.Decoder != nil && (!e.Decoder.IsGeneral() || e.Refinement != "")
	switch {
	case e.HeaderHost == "":
		return false
	case isSyslog:
		return e.HasProgram || mayBeOfDevice(e)
	case isSyslogStamp(e):
		return e.HasProgram || isOfProduct
	case e.HasProgram:
		return isOfProduct || hasPID(e)
	}
	return e.Refinement != "" && (e.Reparsed || isIPv4(e.HeaderHost))
}

func hasPID(e *event.Event) bool {
	header := strings.TrimSuffix(e.Line(), e.Log)
	return strings.HasSuffix(header, "]: ")
}

// mayBeOfDevice reports whether a header of an unusual form may still be a device's. That rules out a
// word that Wazuh's fixed offsets have cut, and the logger's name after Python's "08:15:02,120".
func mayBeOfDevice(e *event.Event) bool {
	isWholeWord := e.Reparsed || strings.HasPrefix(e.Line(), e.Stamp+" ")
	return isWholeWord && (isIPv4(e.HeaderHost) || !strings.Contains(e.Stamp, ","))
}

func isIPv4(word string) bool {
	return strings.Count(word, ".") == 3 && strings.Trim(word, "0123456789.") == ""
}

// hostOfUnusedHeader returns the host in a header that the decoders have taken for a part of the log.
func hostOfUnusedHeader(e *event.Event) string {
	var h event.Header
	isSyslog := e.IsSyslog() || strings.HasPrefix(e.Full, "<") || strings.HasPrefix(e.Full, "1 ")
	if e.AgentID != event.NodeID || !isSyslog || e.Reparsed || !e.ParseHeader(&h) {
		return ""
	}
	isOfDaemon := isBSDStamp(h.Stamp) || hasISODate(h.Stamp) && len(h.Host) > 1 // MongoDB has its level there
	if !h.IsCertain && !isOfDaemon {
		return ""
	}
	return hostName(h.Host)
}

// isSyslogStamp reports whether the event's stamp has a form that syslog daemons write.
func isSyslogStamp(e *event.Event) bool {
	const withOffset = len("2026-03-03T08:15:02+01:00")
	stamp := e.Stamp
	isRFC3339 := len(stamp) >= withOffset && hasISODate(stamp) && stamp[len(stamp)-len(":00")] == ':'
	isRFC5424 := e.Reparsed && strings.HasPrefix(event.WithoutPriority(e.Line()), "1 ")
	return isBSDStamp(stamp) || isRFC3339 || isRFC5424
}

// hasISODate reports whether a stamp begins like "2026-03-03T".
func hasISODate(stamp string) bool {
	return len(stamp) > len(time.DateOnly) && stamp[len(time.DateOnly)] == 'T'
}

// isBSDStamp reports whether a stamp begins like "Mar  3 08:15:02".
func isBSDStamp(stamp string) bool {
	return len(stamp) >= len(time.Stamp) && stamp[len("Mar")] == ' ' && stamp[len("Mar  3")] == ' '
}

// hostName returns the host that a word names, or "" if it names none. Of syslog-ng's
// "SOURCE@HOST/RELAY" and of F5's "slot1/HOST" it returns HOST.
func hostName(word string) string {
	if word == "" || len(word) > maxHostName || !event.IsHost(word) {
		return ""
	}
	if strings.ContainsFunc(word, isChainMark) {
		word = withoutChain(word)
	}
	if !strings.ContainsFunc(word, isOutsideDates) || isNoHost(word) {
		return ""
	}
	return word
}

func isChainMark(r rune) bool    { return r == '@' || r == '/' || r == '(' || r == ')' }
func isOutsideDates(r rune) bool { return r != '-' && (r < '0' || r > '9') }

func withoutChain(word string) string {
	if strings.Contains(word, "(") { // ESXi's level, "In(14)"
		return ""
	}
	first, rest, isChain := strings.Cut(word[strings.IndexByte(word, '@')+1:], "/")
	if isChain && strings.HasPrefix(first, "slot") {
		return rest
	}
	return first
}

// isNoHost reports whether a word is a level, or another word that stands where a host would.
func isNoHost(word string) bool {
	if len(word) > len("localhost.localdomain") {
		return false
	}
	switch fold.ToLower(word) {
	case "localhost", "localhost.localdomain", "last", // "last message repeated"
		"trace", "debug", "verbose", "info", "notice", "warn", "warning", "error", "critical", "fatal":
		return true
	}
	return false
}

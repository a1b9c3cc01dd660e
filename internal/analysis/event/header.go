package event

import (
	"cmp"
	"net/netip"
	"strings"
)

// Header is one way to split a line into a syslog header and a log.
type Header struct {
	Stamp, Host, Program, Log string

	HasProgram bool // see Event.HasProgram
	hasHost    bool // Host is present, possibly empty

	// IsCertain is set if the line is almost certainly syslog. It isn't set for "2026-03-03
	// 08:15:02 install sudo:amd64", which only looks like it. A header is certain if it is that of
	// RFC 5424, has a process id, or has a host and a program after a time stamp of syslog.
	IsCertain bool

	lacksPID                  bool   // in RFC 5424
	messageID, structuredData string // RFC 5424 fields, as received; "" for NILVALUE
}

// ParseHeader parses the event's text as RFC 5424, as RFC 3164 with any common time stamp,
// or as the output of journalctl, each with or without <PRI>
// (docs/reference/inputs.md#headers). It returns true only if it finds something that Parse
// missed.
func (e *Event) ParseHeader(h *Header) bool {
	if e.offsetsFit() {
		return false
	}
	*h = Header{}
	if !h.read(e.Full, e.Kind == syslogKind) { // messages from the syslog port arrive with <PRI> already removed
		return false
	}
	switch {
	case !h.HasProgram, isSelector(h.Program): // socklog writes "auth.info: " before a line
		h.readRelayed(h.Log)
	case h.Program == "1" && h.lacksPID: // a relay has taken the version of RFC 5424 for a program
		h.readRelayed("1 " + h.Log)
	}
	return h.Log != e.Log || h.Stamp != e.Stamp
}

// read parses a line, and reports whether it has a header.
func (h *Header) read(line string, isSyslog bool) bool {
	s := scanner{text: line}
	isSyslog = isSyslog || s.priority()
	text := s.rest()
	if h.read5424(text) {
		return true
	}
	s.accept(" ") // skip a space: some devices send one after <PRI>, and some locales pad the month
	start := s.at
	kind := s.stamp()
	switch {
	case kind != noStamp && s.accept(" "):
		if !h.readUnversioned(line[start:]) {
			h.Stamp = line[start : s.at-1]
			h.read3164(strings.TrimPrefix(s.rest(), " "), kind)
		}
	case isSyslog: // syslog without a time stamp, as sent by Python's SysLogHandler
		h.read3164(text, noStamp)
		if h.Program == "" || h.Host != "" && !h.IsCertain {
			*h = Header{Log: text}
		}
	default:
		return false
	}
	return true
}

// readRelayed takes the header of log, if a relay or a logger has put its own before a whole line.
func (h *Header) readRelayed(log string) {
	var inner Header
	if h.Stamp == "" || !inner.read(log, false) || inner.Stamp == "" || !inner.IsCertain {
		return
	}
	inner.Host = cmp.Or(inner.Host, h.Host)
	*h = inner
}

// offsetsFit reports whether Parse, which uses Wazuh's fixed offsets, has split the header
// correctly, as it does for most lines. It checks that Parse found a program, that the time
// stamp is neither too long nor truncated, and that the host isn't all digits (a year
// mistaken for the host).
func (e *Event) offsetsFit() bool {
	if !e.HasProgram || strings.IndexByte(e.Stamp[min(len(e.Stamp), timeEnd):], ' ') >= 0 {
		return false
	}
	host, ok := strings.CutPrefix(e.Full[len(e.Stamp):], " ")
	n := digitsLength(host)
	isNoProgram := isStartOfStamp(e.Program) || e.HeaderHost == "" && isSelector(e.Program)
	return ok && (n == 0 || !strings.HasPrefix(host[n:], " ")) && !isNoProgram
}

// isStartOfStamp reports whether a program's name is only "2026-03-03T08" of a relayed line.
func isStartOfStamp(program string) bool {
	s := scanner{text: program}
	return len(program) == len("2026-03-03T08") && s.accept("####-##-##T##")
}

// BeginsWithPair reports whether a host precedes a log of the form KEY=VALUE.
func (h *Header) BeginsWithPair() bool {
	n := wordLength(h.Log)
	return h.Host != "" && !h.HasProgram && n > 0 && strings.HasPrefix(h.Log[n:], "=")
}

// UseHeader replaces the header that Parse has found with h.
func (e *Event) UseHeader(h *Header) {
	e.Stamp, e.Program, e.HasProgram, e.Log = h.Stamp, h.Program, h.HasProgram, h.Log
	e.Reparsed, e.Sender = true, h.Host
	e.HeaderHost = h.Host
	if e.machine != "" {
		e.Hostname = e.machine
		if h.Host != "" {
			e.Hostname = h.Host
		}
	}
}

// read3164 parses "HOST PROGRAM[PID]: LOG", in which the host may be missing.
func (h *Header) read3164(text string, kind stampKind) {
	if rest := withoutNamedPriority(text); rest != text {
		if _, afterHost, _ := strings.Cut(rest, " "); hasTag(rest) || hasTag(afterHost) {
			text = rest
		}
	}
	if host, rest, ok := cutForwarded(text); ok {
		h.Host, text = host, withoutSelector(rest)
	} else if host, rest, ok := strings.Cut(text, " "); ok && IsHost(host) {
		h.Host, text = host, withoutOddities(withoutSelector(rest), host)
	}
	if kind == fullStamp && h.readUnit(text) {
		return
	}
	h.readProgram(text)
	if isStartOfStamp(h.Program) {
		h.Program, h.HasProgram, h.Log = "", false, text
	}
	if h.Program == "" {
		return
	}
	hasPID := strings.HasPrefix(text[min(len(h.Program), len(text)):], "[")
	h.IsCertain = hasPID || h.Host != "" && (kind >= syslogStamp || h.Program == "kernel")
}

// cutForwarded splits "Forwarded from HOST: REST", which the syslogd of FreeBSD and of AIX write in
// the place of a host.
func cutForwarded(text string) (host, rest string, ok bool) {
	rest, ok = strings.CutPrefix(text, "Forwarded from ")
	if !ok {
		rest, ok = strings.CutPrefix(text, "Message forwarded from ")
	}
	if !ok {
		return "", "", false
	}
	host, rest, ok = strings.Cut(rest, ": ")
	return host, rest, ok && IsHost(host)
}

// withoutSelector removes the facility and severity that BusyBox writes before the program,
// as in "auth.info sshd[41]: LOG".
func withoutSelector(text string) string {
	if word, rest, _ := strings.Cut(text, " "); isSelector(word) {
		return rest
	}
	return text
}

// isSelector reports whether a word has the form "auth.info".
func isSelector(word string) bool {
	switch _, severity, _ := strings.Cut(word, "."); severity {
	case "emerg", "alert", "crit", "err", "warn", "notice", "info", "debug":
		return true
	}
	return false
}

// withoutNamedPriority removes BSD's "<auth.info> " or "<4.6> ", or Solaris' "[ID 800047 auth.info] ".
func withoutNamedPriority(text string) string {
	s := scanner{text: text}
	closing := "> "
	if !s.accept("<") {
		closing = "] "
		if !s.accept("[ID ") || !s.digits() || !s.accept(" ") {
			return text
		}
	}
	const name = "abcdefghijklmnopqrstuvwxyz0123456789"
	if s.skip(name) && s.accept(".") && s.skip(name) && s.accept(closing) {
		return s.rest()
	}
	return text
}

// withoutOddities removes a repetition of the host's name and a priority, but only before a program.
func withoutOddities(text, host string) string {
	rest := text
	if after, ok := strings.CutPrefix(text, host); ok && strings.HasPrefix(after, " ") {
		rest = after[1:]
	}
	rest = withoutNamedPriority(rest)
	if len(rest) < len(text) && hasTag(rest) {
		return rest
	}
	return text
}

// hasTag reports whether text begins with "PROGRAM: " or "PROGRAM[PID]:".
func hasTag(text string) bool {
	s := scanner{text: text, at: wordLength(text)}
	return s.at > 0 && (s.accept(": ") || s.accept("[") && s.digits() && s.accept("]:"))
}

// IsHost reports whether a word can be a host name or an address.
func IsHost(word string) bool {
	if wordLength(word) == len(word) {
		return word != ""
	}
	if !strings.Contains(word, "::") && strings.Count(word, ":") != 7 {
		return false // can't be IPv6; skip ParseAddr, whose errors are expensive
	}
	_, err := netip.ParseAddr(strings.Trim(word, "[]"))
	return err == nil
}

// readUnit parses "UNIT.service[PID]: LOG", which `journalctl -o with-unit` prints. The
// unit's name, without any "@instance" suffix, becomes the program name.
func (h *Header) readUnit(text string) bool {
	tag, log, _ := strings.Cut(text, " ")
	unit, _, ok := strings.Cut(tag, ".service[")
	if !ok {
		unit, _, ok = strings.Cut(tag, ".scope[")
	}
	if !ok {
		return false
	}
	unit, _, _ = strings.Cut(unit[strings.LastIndexByte(unit, '/')+1:], "@")
	if unit == "ssh" { // Debian's name for the unit
		unit = "sshd"
	}
	h.Program, h.HasProgram, h.Log, h.IsCertain = unit, true, log, true
	return true
}

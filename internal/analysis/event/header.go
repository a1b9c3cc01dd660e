package event

import "strings"

// readHeader splits the full text into time stamp, host name, program name and
// log.
func (e *Event) readHeader() {
	text := e.Full
	e.Log = text
	if len(text) < shortestStamp {
		return
	}
	shown := text
	if text[1:3] == "ä" { // skip a byte, so that German "Mär 29" lines up with the formats despite its two-byte ä
		shown = text[1:]
	}
	for i := range stamps {
		s := &stamps[i]
		if len(text) < s.size || !s.form.fits(shown) {
			continue
		}
		e.Stamp = text[s.start:s.end]
		e.Log = text[min(s.log, len(text)):]
		if s.header {
			e.readHost()
		}
		return
	}
	switch {
	case len(text) >= 26 && asl.fits(text):
		e.readASL(text[25:])
	case len(text) >= 32 && squid.fits(text) && (text[21] == ' ' || text[22] == ' '):
		e.Log = strings.TrimLeft(text[14:], " ")
		e.Stamp = text[:len(text)-len(e.Log)-1]
	}
}

// readHost parses "HOST PROGRAM[PID]: " at the start of e.Log.
func (e *Event) readHost() {
	log := strings.TrimPrefix(e.Log, " ")
	e.Log = log
	n := wordLength(log)
	switch {
	case n == len(log):
		return
	case strings.HasPrefix(log[n:], ": "): // Solaris sends no host name
		e.setProgram(log[:n], log[n+2:])
	case log[n] == ' ':
		e.Hostname, e.hasHost = log[:n], true
		e.readProgram(log[n+1:])
	}
}

// readProgram parses "PROGRAM: ", "PROGRAM[PID]: " or "PROGRAM[PID] ". The space after
// a colon is optional.
func (e *Event) readProgram(log string) {
	e.Log = log
	n := wordLength(log)
	if n == len(log) {
		return
	}
	switch log[n] {
	case ':':
		e.setProgram(log[:n], strings.TrimPrefix(log[n+1:], " "))
	case '[':
		rest := log[n+1:]
		digits := digitsLength(rest)
		if digits == 0 {
			return
		}
		if after, ok := strings.CutPrefix(rest[digits:], "]:"); ok {
			e.setProgram(log[:n], strings.TrimPrefix(after, " "))
		} else if after, ok := strings.CutPrefix(rest[digits:], "] "); ok {
			e.setProgram(log[:n], after)
		}
	case '|':
		e.readFacility(log, log[n+1:])
	}
}

// readFacility parses the AIX header "X|FACILITY:SEVERITY PROGRAM: ". The parameter
// rest is the part of log after the "|". If the severity isn't followed by "PROGRAM: "
// or "PROGRAM[PID]: ", the program name and the log come out garbled, exactly as they
// do in Wazuh.
func (e *Event) readFacility(log, rest string) {
	facility := alphanumericLength(rest)
	if facility == 0 || !isLower(rest[0]) || facility == len(rest) || rest[facility] != ':' {
		return
	}
	rest = rest[facility+1:]
	rest, ok := strings.CutPrefix(rest[alphanumericLength(rest):], " ")
	if !ok {
		return
	}
	n := wordLength(rest)
	behind := rest[n:]
	if after, ok := strings.CutPrefix(behind, ": "); ok {
		e.setProgram(rest[:n], after)
		return
	}
	if len(behind) < 2 || behind[0] != '[' || !isDigit(behind[1]) {
		e.setProgram(rest, behind)
		return
	}
	pid := behind[1:]
	if after, ok := strings.CutPrefix(pid[digitsLength(pid):], "]: "); ok {
		e.setProgram(rest[:n], after)
		return
	}
	e.Program, e.HasProgram = rest[:n], true
	e.Log = log[:len(log)-len(behind)]
}

// setProgram sets the program name and the log, stripping the Solaris prefix "[ID 123
// auth.info] ".
func (e *Event) setProgram(name, log string) {
	if strings.HasPrefix(log, "[ID ") {
		if end := strings.IndexByte(log, ']'); end >= 0 {
			log = log[min(end+2, len(log)):]
		}
	}
	e.Program, e.HasProgram = name, true
	e.Log = log
}

// readASL parses the entries "[Sender X] [Message X] [Host X]" of the macOS system log.
// Only the first Message is used, so a message can't inject another. If there is no
// Message, the log is cut off after the first Sender or Host value.
func (e *Event) readASL(text string) {
	e.Log = text
	hasMessage, cut := false, false
	for rest := text; ; {
		_, entry, ok := strings.Cut(rest, "[")
		if !ok {
			return
		}
		rest = entry
		key, value, _ := strings.Cut(entry, " ")
		isMessage := key == "Message" && !hasMessage && key != entry
		if !isMessage && key != "Host" && (key != "Sender" || e.HasProgram) {
			continue
		}
		value, after, closed := strings.Cut(value, "]")
		switch {
		case isMessage:
			e.Log, hasMessage, rest = value, true, after
			continue
		case !closed:
			return
		case !hasMessage && !cut:
			e.Log, cut = text[:len(text)-len(after)-1], true
		}
		if key == "Host" {
			e.Hostname, e.hasHost = value, true
			return
		}
		e.Program, e.HasProgram, rest = value, true, after
	}
}

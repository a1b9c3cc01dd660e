package event

import "strings"

// readLegacy splits off the syslog header as Wazuh does, at the fixed offsets listed in the
// variable stamps. This garbles some lines, but existing decoders expect exactly that
// result.
func (h *Header) readLegacy(text string) {
	h.Log = text
	if len(text) < shortestStamp {
		return
	}
	shown := text
	if text[1:3] == "ä" { // skip a byte, so that German "Mär 29" lines up with the formats despite its two-byte ä
		shown = text[1:]
	}
	candidates := stamps
	if shown[2] != '/' && shown[3] != ' ' && shown[4] != ' ' && shown[4] != '-' { // fast path: every timestamp format has one of these characters
		candidates = nil
	}
	for i := range candidates {
		s := &candidates[i]
		if len(text) < s.size || !s.form.fits(shown) {
			continue
		}
		h.Stamp = text[s.start:s.end]
		h.Log = text[min(s.log, len(text)):]
		if s.header {
			h.readHost()
		}
		return
	}
	switch {
	case len(text) >= 26 && asl.fits(text):
		h.readASL(text[25:])
	case len(text) >= 32 && squid.fits(text) && (text[21] == ' ' || text[22] == ' '):
		h.Log = strings.TrimLeft(text[14:], " ")
		h.Stamp = text[:len(text)-len(h.Log)-1]
	}
}

// readHost parses "HOST PROGRAM[PID]: " at the start of h.Log.
func (h *Header) readHost() {
	log := strings.TrimPrefix(h.Log, " ")
	h.Log = log
	n := wordLength(log)
	switch {
	case n == len(log):
		return
	case strings.HasPrefix(log[n:], ": "): // Solaris sends no host name
		h.setProgram(log[:n], log[n+2:])
	case log[n] == ' ':
		h.Host, h.hasHost = log[:n], true
		h.readProgram(log[n+1:])
	}
}

// readProgram parses "PROGRAM: ", "PROGRAM[PID]: " or "PROGRAM[PID] ". The space after
// a colon is optional.
func (h *Header) readProgram(log string) {
	h.Log = log
	n := wordLength(log)
	if n == len(log) {
		return
	}
	switch log[n] {
	case ':':
		h.setProgram(log[:n], strings.TrimPrefix(log[n+1:], " "))
	case '[':
		rest := log[n+1:]
		digits := digitsLength(rest)
		if digits == 0 {
			return
		}
		if after, ok := strings.CutPrefix(rest[digits:], "]:"); ok {
			h.setProgram(log[:n], strings.TrimPrefix(after, " "))
		} else if after, ok := strings.CutPrefix(rest[digits:], "] "); ok {
			h.setProgram(log[:n], after)
		}
	case '|':
		h.readFacility(log, log[n+1:])
	}
}

// readFacility parses the AIX header "X|FACILITY:SEVERITY PROGRAM: ". The parameter
// rest is the part of log after the "|". If the severity isn't followed by "PROGRAM: "
// or "PROGRAM[PID]: ", the program name and the log come out garbled, exactly as they
// do in Wazuh.
func (h *Header) readFacility(log, rest string) {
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
		h.setProgram(rest[:n], after)
		return
	}
	if len(behind) < 2 || behind[0] != '[' || !isDigit(behind[1]) {
		h.setProgram(rest, behind)
		return
	}
	pid := behind[1:]
	if after, ok := strings.CutPrefix(pid[digitsLength(pid):], "]: "); ok {
		h.setProgram(rest[:n], after)
		return
	}
	h.Program, h.HasProgram = rest[:n], true
	h.Log = log[:len(log)-len(behind)]
}

// setProgram sets the program name and the log, stripping the Solaris prefix "[ID 123
// auth.info] ".
func (h *Header) setProgram(name, log string) {
	if strings.HasPrefix(log, "[ID ") {
		if end := strings.IndexByte(log, ']'); end >= 0 {
			log = log[min(end+2, len(log)):]
		}
	}
	h.Program, h.HasProgram = name, true
	h.Log = log
}

// readASL parses the entries "[Sender X] [Message X] [Host X]" of the macOS system log.
// Only the first Message is used, so a message can't inject another. If there is no
// Message, the log is cut off after the first Sender or Host value.
func (h *Header) readASL(text string) {
	h.Log = text
	hasMessage, cut := false, false
	for rest := text; ; {
		_, entry, ok := strings.Cut(rest, "[")
		if !ok {
			return
		}
		rest = entry
		key, value, _ := strings.Cut(entry, " ")
		isMessage := key == "Message" && !hasMessage && key != entry
		if !isMessage && key != "Host" && (key != "Sender" || h.HasProgram) {
			continue
		}
		value, after, closed := strings.Cut(value, "]")
		switch {
		case isMessage:
			h.Log, hasMessage, rest = value, true, after
			continue
		case !closed:
			return
		case !hasMessage && !cut:
			h.Log, cut = text[:len(text)-len(after)-1], true
		}
		if key == "Host" {
			h.Host, h.hasHost = value, true
			return
		}
		h.Program, h.HasProgram, rest = value, true, after
	}
}

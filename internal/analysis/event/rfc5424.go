package event

import "strings"

// maxDataName is the maximum length in bytes of a name in structured data. It is more
// lenient than RFC 5424, which allows only 32.
const maxDataName = 128

// read5424 parses "1 TIME HOST PROGRAM PID MSGID DATA LOG", in which "-" stands for a
// missing value. Malformed structured data, such as Check Point's, becomes part of the log.
func (h *Header) read5424(text string) bool {
	rest, hasVersion := strings.CutPrefix(text, "1 ")
	return hasVersion && h.readAfterVersion(rest)
}

// readUnversioned parses a line of RFC 5424 that has lost its version together with its priority. An
// ordinary log has as many words, so the process id and the structured data must be well-formed.
func (h *Header) readUnversioned(text string) bool {
	var words [5]string // time, host, program, process id and message id
	rest := text
	for i := range words {
		words[i], rest, _ = strings.Cut(rest, " ")
	}
	hasPID := words[3] == "-" || digitsLength(words[3]) == len(words[3])
	if !hasPID || !IsHost(words[1]) || !IsHost(words[2]) {
		return false
	}
	hasData := strings.HasPrefix(rest, "- ") || strings.Contains(rest[:dataLength(rest)], `="`)
	return hasData && h.readAfterVersion(text)
}

func (h *Header) readAfterVersion(text string) bool {
	s := scanner{text: text}
	hasStamp := s.accept("-") || s.accept("####-##-##T") && s.zonedTime()
	if !hasStamp || !s.accept(" ") {
		return false
	}
	var words [5]string
	rest := text
	for i := range words {
		if words[i], rest, _ = strings.Cut(rest, " "); words[i] == "" {
			return false
		}
		if words[i] == "-" {
			words[i] = ""
		}
	}
	data := rest[:dataLength(rest)]
	log, isWellFormed := strings.CutPrefix(rest[len(data):], " ")
	if data == "" || log != "" && !isWellFormed {
		if words[0] == "" {
			return false // without a time stamp or valid structured data, the line may not be RFC 5424 at all
		}
		data, log = "", rest
	}
	// Strip the byte-order mark and a leading space. rsyslog leaves that space when it
	// converts "PROGRAM: LOG" from RFC 3164.
	log = strings.TrimPrefix(strings.TrimPrefix(log, "\ufeff"), " ")
	program, _, _ := strings.Cut(strings.TrimSuffix(words[2], ":"), "[") // drop the PID and colon: some relays send "sshd[41]:" as the program
	*h = Header{
		Stamp: words[0], Host: words[1], Program: program, HasProgram: program != "", Log: log, IsCertain: true,
		lacksPID: words[3] == "", messageID: words[4], structuredData: strings.TrimPrefix(data, "-"),
	}
	return true
}

// MayHaveLostWord reports whether the program may be the first word of a device's message. A relay that
// writes RFC 5424 takes that word for the program if the device has sent none.
func (h *Header) MayHaveLostWord() bool {
	if !h.lacksPID || !h.HasProgram || h.messageID != "" {
		return false
	}
	return isDigit(h.Program[0]) || strings.ContainsAny(h.Program, "%=,|") || h.Program == "CEF" || h.Program == "LEEF"
}

// Rejoined returns the header without a program, whose name then begins the log.
func (h *Header) Rejoined() Header {
	separator := " "
	switch {
	case h.Program == "CEF", h.Program == "LEEF":
		separator = ":"
	case h.Program[0] == '%', digitsLength(h.Program) == len(h.Program): // Cisco's tag or counter
		separator = ": "
	}
	rejoined := *h
	rejoined.Log = h.Program + separator + h.Log
	rejoined.Program = ""
	rejoined.HasProgram = false
	return rejoined
}

// dataLength returns the length of the structured data at the start of text, or 0.
func dataLength(text string) int {
	if strings.HasPrefix(text, "-") {
		return 1
	}
	return walkData(text, func(_, _, _ string) {})
}

// walkData calls visit for each parameter of `[ID NAME="VALUE"][ID]`, with the value still
// escaped. It returns the length of these elements, or 0 if one is malformed.
func walkData(text string, visit func(id, name, value string)) int {
	s := scanner{text: text}
	for s.accept("[") {
		id := s.dataName()
		for s.skip(" ") && !strings.HasPrefix(s.rest(), "]") {
			name := s.dataName()
			if name == "" || !s.accept(`="`) {
				return 0
			}
			start := s.at
			for ; s.at < len(text) && text[s.at] != '"'; s.at++ {
				if text[s.at] == '\\' {
					s.at++
				}
			}
			if s.at >= len(text) {
				return 0
			}
			visit(id, name, text[start:s.at])
			s.at++
		}
		if id == "" || !s.accept("]") {
			return 0
		}
	}
	return s.at
}

// dataName advances over the name of an element or a parameter, and returns it.
func (s *scanner) dataName() string {
	start := s.at
	for end := min(len(s.text), start+maxDataName); s.at < end; s.at++ {
		if c := s.text[s.at]; c <= ' ' || c == '=' || c == ']' || c == '"' {
			break
		}
	}
	return s.text[start:s.at]
}

var dataEscapes = strings.NewReplacer(`\"`, `"`, `\\`, `\`, `\]`, `]`)

// Parameters calls visit for each parameter of the structured data, in order. The MSGID
// comes first, with the name "msgid" and an empty id.
func (h *Header) Parameters(visit func(id, name, value string)) {
	if h.messageID != "" {
		visit("", "msgid", h.messageID)
	}
	walkData(h.structuredData, func(id, name, value string) {
		if strings.IndexByte(value, '\\') >= 0 {
			value = dataEscapes.Replace(value)
		}
		visit(id, name, value)
	})
}

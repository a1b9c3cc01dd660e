package list

import "strings"

// Format reads the lines that public blocklists have and Wazuh's lists don't
// (docs/reference/rules.md#lists).
type Format struct {
	// isPlain is set if no line is KEY:VALUE. Wazuh finds nothing in such a list, so its lines can
	// get a meaning without changing an existing list.
	isPlain bool
}

// FormatOf returns the format of a list's text.
func FormatOf(text string) Format {
	hasLines := false
	for line := range strings.Lines(text) {
		if IsComment(line) {
			continue
		}
		hasLines = true
		if !strings.Contains(line, ":") {
			continue
		}
		_, _, isEntry := Format{isPlain: true}.Entry(line)
		_, _, hasKey := split(line)
		if hasKey && !isEntry {
			return Format{}
		}
	}
	return Format{isPlain: hasLines}
}

// IsComment reports whether a line is blank, or begins with "#", ";" or "//" and a blank.
func IsComment(line string) bool {
	line = strings.TrimSpace(line)
	return line == "" || line[0] == '#' || line[0] == ';' || line == "//" || strings.HasPrefix(line, "// ")
}

// Skips reports whether a line is a comment even if it has a colon.
func (f Format) Skips(line string) bool { return f.isPlain && IsComment(line) }

// Entry reads a line with only an address or a network, or an unquoted IPv6 key. In a list without
// KEY:VALUE lines it also reads a domain or a hash. For any other line it returns false.
func (f Format) Entry(line string) (key, value string, ok bool) {
	if word, isAlone := onlyWord(line); isAlone {
		if _, isNetwork := parseNetwork(word); isNetwork || f.isPlain && isDomainOrHash(word) {
			return word, "", true
		}
	}
	return splitIPv6(line)
}

// onlyWord returns the first word of a line. isAlone is true if only a score or a comment follows.
func onlyWord(line string) (word string, isAlone bool) {
	line = strings.TrimSpace(line)
	end := strings.IndexAny(line, " \t#;")
	if end < 0 {
		return line, true
	}
	rest := strings.TrimLeft(line[end:], " \t0123456789")
	isLongerKey := rest == line[end:] && strings.Contains(rest, ":") // such as 192.0.2.1#53:dns
	return line[:end], IsComment(rest) && !isLongerKey
}

// splitIPv6 reads "2001:db8::/32:VALUE" and "2001:db8::1:", whose keys have a clear end.
func splitIPv6(line string) (key, value string, ok bool) {
	line = strings.TrimRight(line, "\r\n")
	from := strings.IndexByte(line, '/')
	if from < 0 {
		from = max(len(line)-1, 0)
	}
	length := strings.IndexByte(line[from:], ':')
	if length < 0 || !strings.Contains(line[:from], ":") {
		return "", "", false
	}
	key = line[:from+length]
	if _, ok = parseNetwork(key); !ok {
		return "", "", false
	}
	_, value, ok = split(line[len(key):])
	return key, value, ok
}

// isDomainOrHash is strict enough to refuse a server's one-word error message, or a mistyped address.
func isDomainOrHash(word string) bool {
	const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
	dot := strings.LastIndexByte(word, '.')
	if dot < 0 {
		return len(word) >= 32 && strings.Trim(word, "0123456789abcdefABCDEF") == ""
	}
	top := word[dot+1:]
	hasTopLevel := dot > 0 && len(top) > 1 && strings.Contains(letters, top[:1])
	return hasTopLevel && strings.Trim(word, letters+"0123456789._-") == ""
}

// split returns the key and the value of a line in any form.
func (f Format) split(line string) (key, value string, ok bool) {
	if f.Skips(line) {
		return "", "", false
	}
	if key, value, ok = f.Entry(line); ok {
		return key, value, true
	}
	return split(line)
}

// Count returns the number of a list's lines that are well-formed entries, and the number of the
// other lines that aren't comments.
func Count(text string) (good, doubtful int) {
	f := FormatOf(text)
	for line := range strings.SplitSeq(text, "\n") {
		switch {
		case IsComment(line):
		case f.doubt(line, nil) == "":
			good++
		default:
			doubtful++
		}
	}
	return good, doubtful
}

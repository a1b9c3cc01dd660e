package unwrap

import (
	"strings"

	"testudo/internal/platform/jsontext"
)

const (
	blanks = " \t\r\n"
	// maxOpening bounds the bytes before an array's first record.
	maxOpening = 8 << 10
)

// MayBeArray reports whether text can be the beginning of an array of records. It looks at a few bytes.
func MayBeArray(text string) bool {
	text = skipBlanks(text)
	if text == "" || text[0] != '[' && text[0] != '{' {
		return false
	}
	rest := skipBlanks(text[1:])
	switch {
	case rest == "":
		return true
	case text[0] == '[':
		return rest[0] == '{' || rest[0] == ']'
	}
	name, _, isWhole := strings.Cut(rest[1:], `"`)
	return rest[0] == '"' && (!isWhole || holdsRecords(name) || IsMetadata(name))
}

func skipBlanks(text string) string {
	for text != "" && text[0] <= ' ' {
		text = text[1:]
	}
	return text
}

// holdsRecords reports whether CloudTrail, Azure Monitor or Microsoft Graph lists records under a name.
func holdsRecords(name string) bool { return name == "Records" || name == "records" || name == "value" }

// IsMetadata reports whether a member describes a list, and not its records.
func IsMetadata(name string) bool {
	switch name {
	case "kind", "apiVersion", "metadata", "etag", "nextLink", "nextPageToken":
		return true
	}
	return strings.HasPrefix(name, "@odata.")
}

// opening returns the length of text up to and including the "[" of an array of records, or 0. In
// an object, only metadata may precede the array; any other object is an event itself. mayFollow
// reports whether a longer text could have an opening.
func opening(text string) (length int, mayFollow bool) {
	s := jsontext.NewScanner(text[:min(len(text), maxOpening)], jsontext.Lenient)
	if s.Accept("[") {
		return s.Offset(), false
	}
	hasItems := false
	for s.Enter('{'); s.More('}'); {
		name := s.Key()
		if (holdsRecords(name) || hasItems && name == "items") && s.Accept("[") {
			return s.Offset(), false
		}
		if !IsMetadata(name) {
			return 0, !s.OK() || s.Peek() == 0
		}
		switch stringValue(&s) {
		case "EventList", "audit.k8s.io/v1", "admin#reports#activities":
			hasItems = true
		}
	}
	return 0, !s.OK()
}

// BeginsArray reports whether text begins with an array of records, or with a known wrapper of one.
func BeginsArray(text string) bool {
	length, _ := opening(text)
	return length > 0
}

// maxCopied bounds the bytes that Records adds to all records together.
const maxCopied = 1 << 20

// Records returns the records of a text that is one whole array of objects, and else nil. Members
// that follow the array, such as an agent's labels, are added to each record.
func Records(text string) (records []string) {
	if !MayBeArray(text) {
		return nil
	}
	start, _ := opening(text)
	if start == 0 || jsontext.Validate(text, maxDepth) != nil {
		return nil
	}
	s := jsontext.NewScanner(text[start-1:], jsontext.Lenient)
	for s.Enter('['); s.More(']'); {
		if s.Peek() != '{' {
			return nil
		}
		records = append(records, Compact(s.Value(maxDepth)))
	}
	labels := laterMembers(s.Rest())
	if len(labels)*len(records) > maxCopied {
		return nil
	}
	for i, record := range records {
		switch {
		case labels == "":
		case record == "{}":
			records[i] = "{" + labels + "}"
		default:
			records[i] = record[:len(record)-1] + "," + labels + "}"
		}
	}
	return records
}

// laterMembers returns the members other than metadata in the text that follows an array's "]".
func laterMembers(trailer string) string {
	var members []byte
	s := jsontext.NewScanner("{"+strings.TrimLeft(trailer, blanks+","), jsontext.Lenient)
	for s.Enter('{'); s.More('}'); {
		name := s.Key()
		value := s.Value(maxDepth)
		if s.OK() && !IsMetadata(name) {
			members = append(members, ',')
			members = jsontext.AppendRaw(members, name)
			members = append(members, ':')
			members = append(members, Compact(value)...)
		}
	}
	return strings.TrimPrefix(string(members), ",")
}

// Compact removes the white space between the tokens of valid JSON.
func Compact(text string) string {
	var b strings.Builder
	start := 0
	for i := 0; i < len(text); i++ {
		if text[i] == '"' {
			for i++; i < len(text) && text[i] != '"'; i++ {
				if text[i] == '\\' {
					i++
				}
			}
		} else if text[i] <= ' ' {
			b.Grow(len(text) - start) // allocates only the first time
			b.WriteString(text[start:i])
			start = i + 1
		}
	}
	if start == 0 {
		return text
	}
	b.WriteString(text[start:])
	return b.String()
}

package fim

import (
	"strconv"
	"strings"

	"testudo/internal/analysis/event"
)

// The colon-separated parts of a sum (see type sum). Later agent versions added parts, so a
// sum has the first 6, 10, 11 or all 12.
const (
	partSize = iota
	partPerm
	partUID
	partGID
	partMD5
	partSHA1
	partOwner
	partGroup
	partModTime
	partInode
	partSHA256
	partAttributes
	partCount
)

// sum is the state of a file as old agents send it, and as the database returns it: the
// attributes, joined by colons.
type sum struct {
	parts [partCount]string // unescaped, with Windows permissions and attributes spelt out
	count int               // number of parts present
}

// parseSum parses a sum. It returns false if the number of parts is invalid.
func parseSum(text string) (s sum, ok bool) {
	size, rest, _ := strings.Cut(text, ":")
	perm, rest, _ := event.CutUnescaped(rest, ':')
	others := strings.SplitN(rest, ":", partCount-partUID)
	s.parts[partSize], s.parts[partPerm] = size, spellPermissions(unescape(perm))
	s.count = partUID + copy(s.parts[partUID:], others)
	s.parts[partOwner] = strings.ReplaceAll(s.parts[partOwner], `\`, "")
	s.parts[partGroup] = unescape(s.parts[partGroup])
	s.parts[partAttributes] = spellAttributes(unescape(s.parts[partAttributes]))
	return s, s.count == partOwner || s.count > partInode
}

func (s *sum) has(part int) bool { return part < s.count }

// number returns a numeric part, or 0 if it is missing or not a number.
func (s *sum) number(part int) int64 { return toNumber(s.parts[part]) }

// windowsPermissions returns the Windows permissions, or "" if the sum has a Unix file mode
// instead.
func (s *sum) windowsPermissions() string {
	if startsWithDigit(s.parts[partPerm]) {
		return ""
	}
	return s.parts[partPerm]
}

// escaped returns the sum in the form that the database command "save" takes.
func (s *sum) escaped() string {
	parts := s.parts
	parts[partPerm] = strings.ReplaceAll(parts[partPerm], ":", `\:`)
	return strings.ReplaceAll(strings.Join(parts[:s.count], ":"), " ", `\ `)
}

func toNumber(text string) int64 {
	n, _ := strconv.ParseInt(text, 10, 64) // an invalid number becomes 0, which means "unknown" in this format
	return n
}

func startsWithDigit(text string) bool { return text != "" && '0' <= text[0] && text[0] <= '9' }

var (
	escape   = strings.NewReplacer(" ", `\ `, "!", `\!`, ":", `\:`).Replace
	unescape = strings.NewReplacer(`\ `, " ", `\!`, "!", `\:`, ":").Replace
)

// flag names one bit of a Windows bit mask.
type flag struct {
	bit  int64
	name string
}

var windowsRights = []flag{
	{1 << 31, "generic_read"}, {1 << 30, "generic_write"}, {1 << 29, "generic_execute"}, {1 << 28, "generic_all"},
	{1 << 16, "delete"}, {1 << 17, "read_control"}, {1 << 18, "write_dac"}, {1 << 19, "write_owner"}, {1 << 20, "synchronize"},
	{1 << 0, "read_data"}, {1 << 1, "write_data"}, {1 << 2, "append_data"}, {1 << 3, "read_ea"}, {1 << 4, "write_ea"},
	{1 << 5, "execute"}, {1 << 7, "read_attributes"}, {1 << 8, "write_attributes"},
}

var windowsAttributes = []flag{
	{1 << 5, "ARCHIVE"}, {1 << 11, "COMPRESSED"}, {1 << 6, "DEVICE"}, {1 << 4, "DIRECTORY"}, {1 << 14, "ENCRYPTED"},
	{1 << 1, "HIDDEN"}, {1 << 15, "INTEGRITY_STREAM"}, {1 << 7, "NORMAL"}, {1 << 13, "NOT_CONTENT_INDEXED"},
	{1 << 17, "NO_SCRUB_DATA"}, {1 << 12, "OFFLINE"}, {1 << 0, "READONLY"}, {1 << 22, "RECALL_ON_DATA_ACCESS"},
	{1 << 18, "RECALL_ON_OPEN"}, {1 << 10, "REPARSE_POINT"}, {1 << 9, "SPARSE_FILE"}, {1 << 2, "SYSTEM"},
	{1 << 8, "TEMPORARY"}, {1 << 16, "VIRTUAL"},
}

// flagNames returns the names of the bits that are set in a decimal mask.
func flagNames(mask string, flags []flag) (names []string) {
	bits := toNumber(mask)
	for _, f := range flags {
		if bits&f.bit != 0 {
			names = append(names, f.name)
		}
	}
	return names
}

// spellAttributes turns a bit mask of Windows file attributes into "ARCHIVE, HIDDEN". It
// returns any other text unchanged.
func spellAttributes(text string) string {
	if !startsWithDigit(text) {
		return text
	}
	return strings.Join(flagNames(text, windowsAttributes), ", ")
}

// spellPermissions turns "|NAME,0,MASK|NAME,1,MASK" into "NAME (allowed): a|b, NAME
// (denied): c". It returns any other text unchanged.
func spellPermissions(text string) string {
	list, ok := strings.CutPrefix(text, "|")
	if !ok {
		return text
	}
	entries := strings.Split(list, "|")
	for i, entry := range entries {
		parts := strings.Split(entry, ",")
		if len(parts) != 3 {
			return text
		}
		kind := " (denied): "
		if parts[1] == "0" {
			kind = " (allowed): "
		}
		entries[i] = strings.TrimSuffix(parts[0]+kind+strings.Join(flagNames(parts[2], windowsRights), "|"), " ")
	}
	return strings.Join(entries, ", ")
}

// spellMode returns the permission bits of a Unix file mode, such as "rwsr-xr-x".
func spellMode(mode int64) string {
	text := []byte("rwxrwxrwx")
	for i := range text {
		if mode&(0o400>>i) == 0 {
			text[i] = '-'
		}
	}
	for i, special := range []byte("sst") { // set-user-id, set-group-id, sticky
		if mode&(0o4000>>i) != 0 {
			text[3*i+2] = special
		}
	}
	return string(text)
}

package fim

import (
	"testudo/internal/analysis/event"
	"testudo/internal/platform/cjson"
)

// Wazuh's limits for the parts of a summary, in bytes. A line's limit includes its newline,
// so a truncated line loses the newline and is joined to the next line.
const (
	maxPath       = 756
	maxListLine   = 255
	maxChangeLine = 256
)

// absent stands for a missing value in a summary, as it does in C's printf.
const absent = "(null)"

// changeLine is the template of a summary line about a changed attribute: open precedes the
// old value, and joint the new one.
type changeLine struct {
	field       event.FIMField
	open, joint string
}

const nowItIs = "', now it is '"

var (
	sizeLine       = changeLine{event.FIMSize, "Size changed from '", "' to '"}
	permLine       = changeLine{event.FIMPerm, "Permissions changed from '", "' to '"}
	uidLine        = changeLine{event.FIMUID, "Ownership was '", nowItIs}
	ownerLine      = changeLine{event.FIMOwner, "User name was '", nowItIs}
	gidLine        = changeLine{event.FIMGID, "Group ownership was '", nowItIs}
	groupLine      = changeLine{event.FIMGroup, "Group name was '", nowItIs}
	modTimeLine    = changeLine{event.FIMModTime, "Old modification time was: '", nowItIs}
	inodeLine      = changeLine{event.FIMInode, "Old inode was: '", nowItIs}
	md5Line        = changeLine{event.FIMMD5, "Old md5sum was: '", "'\nNew md5sum is : '"}
	sha1Line       = changeLine{event.FIMSHA1, "Old sha1sum was: '", "'\nNew sha1sum is : '"}
	sha256Line     = changeLine{event.FIMSHA256, "Old sha256sum was: '", "'\nNew sha256sum is : '"}
	attributesLine = changeLine{event.FIMWinAttributes, "Old attributes were: '", "'\nNow they are '"}

	changeLines = []changeLine{
		sizeLine, permLine, uidLine, ownerLine, gidLine, groupLine, modTimeLine, inodeLine, md5Line, sha1Line, sha256Line, attributesLine,
	}
)

// permChanged is shown instead of the old and new permissions if that line would be too
// long.
const permChanged = "Permissions changed.\n"

func (l changeLine) append(dst []byte, before, after string) []byte {
	return appendAll(dst, l.open, before, l.joint, after, "'\n")
}

// appendSummary appends the text that alerts show as full_log.
func appendSummary(dst []byte, f *event.FIM, hardLinks cjson.Value) []byte {
	dst = appendAll(appendSubject(dst, f), "' ", f.Get(event.FIMEventType), "\n")
	if hardLinks.Exists() {
		start := len(dst)
		var found bool
		if dst, found = appendJoined(append(dst, "Hard links: "...), hardLinks, ','); !found {
			dst = append(dst, absent...)
		}
		dst = cut(append(dst, '\n'), start+maxListLine)
	}
	dst = appendAll(dst, "Mode: ", orAbsent(f, event.FIMMode), "\n")
	if f.Has(event.FIMChangedFields) {
		dst = cut(appendAll(dst, "Changed attributes: ", f.Get(event.FIMChangedFields), "\n"), len(dst)+maxListLine)
	}
	if f.Get(event.FIMEventType) != modified {
		return dst
	}
	for _, line := range changeLines {
		before, after := f.Get(line.field.Before()), f.Get(line.field)
		if before == after {
			continue
		}
		start := len(dst)
		dst = line.append(dst, before, after)
		if line.field == event.FIMPerm && len(dst) > start+maxChangeLine {
			dst = append(dst[:start], permChanged...)
		}
		dst = cut(dst, start+maxChangeLine)
	}
	return dst
}

// appendSubject appends the start of a summary, such as "Registry Key 'NAME" (without the
// closing quote). It shortens a long name exactly as Wazuh does.
func appendSubject(dst []byte, f *event.FIM) []byte {
	const (
		gap      = " [...] "
		archSize = len("[x64] ")
	)
	path, arch := f.Get(event.FIMFile), orAbsent(f, event.FIMArch)
	switch f.Get(event.FIMEntryType) {
	case entryKey:
		dst = append(dst, "Registry Key '"...)
		if archSize+len(path) > maxPath {
			path = path[:713] + gap + path[len(path)-24:]
		}
		return cut(appendAll(dst, arch, " ", path), len(dst)+maxPath)
	case entryValue:
		dst = append(dst, "Registry Value '"...)
		name := f.Get(event.FIMValueName)
		if archSize+len(path)+len(name) > maxPath {
			path = cut(path, max(0, 751-len(name))) + gap
		}
		return cut(appendAll(dst, arch, " ", path, `\`, name), len(dst)+maxPath)
	}
	if len(path) > maxPath {
		path = path[:719] + gap + path[len(path)-30:]
	}
	return appendAll(dst, "File '", path)
}

func orAbsent(f *event.FIM, field event.FIMField) string {
	if !f.Has(field) {
		return absent
	}
	return f.Get(field)
}

// cut returns the first n bytes of text, or all of it if it is shorter.
func cut[Text string | []byte](text Text, n int) Text { return text[:min(len(text), n)] }

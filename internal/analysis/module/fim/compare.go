package fim

import (
	"strconv"
	"time"

	"testudo/internal/analysis/event"
)

// comparison describes the differences between two sums of a file, as reported by an agent
// that uses the legacy format.
type comparison struct {
	fields  *event.FIM
	text    []byte // the event's summary
	changed uint16 // bit n is set if part n of the sum differs
}

// changedNames gives each part of a sum its name in the field changed_fields, in that
// field's order.
var changedNames = [...]struct {
	part int
	name string
}{
	{partSize, "size"}, {partPerm, "perm"}, {partUID, "uid"}, {partGID, "gid"}, {partMD5, "md5"}, {partSHA1, "sha1"},
	{partSHA256, "sha256"}, {partModTime, "mtime"}, {partInode, "inode"}, {partAttributes, "attributes"},
}

// compare reports whether two sums differ. For each part that differs, it adds a line to
// the summary and stores the old value in the event's fields. Times are shown in zone.
func (c *comparison) compare(old, current *sum, zone *time.Location) bool {
	differs := func(part int) bool {
		return old.has(part) && current.has(part) && old.parts[part] != current.parts[part]
	}
	plain := func(part int, line changeLine) {
		c.note(part, old.parts[part], line.append(nil, old.parts[part], current.parts[part]))
	}
	if differs(partSize) {
		plain(partSize, sizeLine)
	}
	c.comparePermissions(old, current)
	if differs(partUID) {
		c.noteOwner(old, current, partUID, partOwner, uidLine)
	}
	if differs(partGID) {
		c.noteOwner(old, current, partGID, partGroup, gidLine)
	}
	if differs(partMD5) && old.parts[partMD5] != "" && current.parts[partMD5] != "" {
		plain(partMD5, md5Line)
	}
	if differs(partSHA1) && old.parts[partSHA1] != "" && current.parts[partSHA1] != "" {
		plain(partSHA1, sha1Line)
	}
	if differs(partSHA256) && current.parts[partSHA256] != "" {
		plain(partSHA256, sha256Line)
	}
	if differs(partAttributes) {
		plain(partAttributes, attributesLine)
	}
	if before, after, ok := differentNumbers(old, current, partModTime); ok {
		show := func(unix int64) string { return time.Unix(unix, 0).In(zone).Format(time.ANSIC) }
		c.note(partModTime, strconv.FormatInt(before, 10), modTimeLine.append(nil, show(before), show(after)))
	}
	if _, _, ok := differentNumbers(old, current, partInode); ok {
		plain(partInode, inodeLine)
	}

	names := ""
	for _, n := range changedNames {
		if c.changed&(1<<n.part) != 0 {
			names += n.name + "," // Wazuh ends the list with a comma too
		}
	}
	c.fields.Set(event.FIMChangedFields, names)
	return c.changed != 0
}

// differentNumbers returns the values of one numeric part in the old and the current sum.
// ok is true if both values are known (non-zero) and they differ.
func differentNumbers(old, current *sum, part int) (before, after int64, ok bool) {
	before, after = old.number(part), current.number(part)
	return before, after, before != 0 && after != 0 && before != after
}

func (c *comparison) comparePermissions(old, current *sum) {
	if before, after, ok := differentNumbers(old, current, partPerm); ok {
		c.note(partPerm, spellMode(before), permLine.append(nil, spellMode(before), spellMode(after)))
	}
	if before, after := old.windowsPermissions(), current.windowsPermissions(); before != "" && after != "" && before != after {
		c.note(partPerm, before, []byte(permChanged))
	}
}

// noteOwner records a changed user or group. It shows the names if both sums have them.
func (c *comparison) noteOwner(old, current *sum, id, name int, line changeLine) {
	before, after := old.parts[id], current.parts[id]
	if old.has(name) && current.has(name) {
		before, after = old.parts[name]+" ("+before+")", current.parts[name]+" ("+after+")"
		c.fields.Set(partFields[name].Before(), old.parts[name])
	}
	c.note(id, old.parts[id], line.append(nil, before, after))
}

// note records that a part differs, with its previous value and its line of the summary.
func (c *comparison) note(part int, before string, line []byte) {
	limit := maxListLine
	if part == partAttributes {
		limit = 1023
	}
	c.changed |= 1 << part
	c.fields.Set(partFields[part].Before(), before)
	c.text = append(c.text, cut(line, limit)...)
}

package agenttable

import (
	"fmt"
	"strconv"
	"strings"

	"testudo/internal/platform/sqlitedb"
)

// Agents before Wazuh 3.11 describe a file by a "sum" instead of JSON:
//
//	size:perm:uid:gid:md5:sha1[:uname:gname:mtime:inode[:sha256[:attributes]]]
//
// The analysis appends "!changes:date:symbolic_path" to it.

// loadSum answers "load PATH" with the stored sum, or with "ok " for an unknown file.
func loadSum(s *session, path string) string {
	reply := "ok "
	s.each(`SELECT coalesce(size, '(null)'), perm, coalesce(uid, '(null)'), coalesce(gid, '(null)'),
		coalesce(md5, '(null)'), coalesce(sha1, '(null)'), replace(uname, ' ', '\ '), gname, nullif(mtime, 0),
		nullif(inode, 0), sha256, attributes, changes, date FROM fim_entry WHERE file = ?1 ORDER BY rowid`,
		func(row *sqlitedb.Stmt) bool {
			var parts [14]string
			for i := range parts {
				parts[i] = row.ColumnText(i)
			}
			parts[1] = permInSum(parts[1])
			reply += strings.Join(parts[:12], ":") + "!" + parts[12] + ":" + parts[13]
			return false
		}, text(path))
	return reply
}

// permInSum converts stored permissions to the form used in a checksum string. An octal
// mode becomes decimal, and Windows rights get their colons escaped.
func permInSum(stored string) string {
	if !startsWithDigit(stored) {
		return strings.ReplaceAll(stored, ":", `\:`)
	}
	if mode := leadingIntInBase(stored, 8); mode != 0 {
		return strconv.FormatInt(mode, 10)
	}
	return ""
}

// permInTable is the inverse of permInSum.
func permInTable(perm string) string {
	if startsWithDigit(perm) {
		return fmt.Sprintf("%06o", leadingInt(perm))
	}
	return strings.ReplaceAll(perm, `\:`, ":")
}

var sumUnescaper = strings.NewReplacer(`\ `, " ", `\!`, "!", `\:`, ":")

// saveSum executes "save file|registry SUM PATH".
func saveSum(s *session, args string) string {
	kind, rest, found := cutEscaped(args, ' ')
	if !found || kind != "file" && kind != "registry" {
		return syntaxError("Syscheck", kind)
	}
	if kind == "registry" {
		kind = "registry_key"
	}
	sum, path, found := cutEscaped(rest, ' ')
	if !found {
		return syntaxError("Syscheck", sum)
	}
	sum, extra, _ := strings.Cut(sum, "!")
	columns, ok := parseSum(strings.ReplaceAll(sum, `\ `, " "))
	if !ok {
		return fimSaveRefused
	}
	var changes int64
	var link value
	if parts := strings.SplitN(extra, ":", 3); len(parts) > 1 {
		changes = leadingInt(parts[0])
		if len(parts) > 2 && parts[2] != "" {
			link = text(sumUnescaper.Replace(parts[2]))
		}
	}
	values := append(columns[:], link, integer(s.now), text(path), integer(changes), text(kind))
	s.exec(`UPDATE fim_entry SET size = ?1, perm = ?2, uid = ?3, gid = ?4, md5 = ?5, sha1 = ?6, uname = ?7,
		gname = ?8, mtime = ?9, inode = ?10, sha256 = ?11, attributes = ?12, symbolic_path = ?13, date = ?14,
		changes = ?16 WHERE file = ?15`, values...)
	return okOr(s.changed() || s.exec(`INSERT INTO fim_entry (size, perm, uid, gid, md5, sha1, uname, gname, mtime,
		inode, sha256, attributes, symbolic_path, date, file, full_path, type)
		VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12, ?13, ?14, ?15, ?15, ?17)`, values...), fimSaveRefused)
}

// parseSum returns the column values for the twelve parts of a sum, or false if the sum
// is incomplete.
func parseSum(sum string) (columns [12]value, ok bool) {
	const perm, uname, mtime, inode, sha256 = 1, 6, 8, 9, 10
	parts := []string{}
	if !strings.HasPrefix(sum, "-1") { // "-1" marks a deleted file, which has no attributes
		size, rest, _ := strings.Cut(sum, ":")
		rights, rest, _ := cutEscaped(rest, ':')
		parts = append([]string{size, rights}, strings.SplitN(rest, ":", len(columns)-2)...)
		if len(parts) != uname && len(parts) <= inode {
			return columns, false
		}
	}
	for i, part := range parts {
		columns[i] = text(part)
	}
	columns[perm] = text(permInTable("0"))
	if len(parts) > perm {
		columns[perm].text = permInTable(parts[perm])
	}
	columns[uname].text = strings.ReplaceAll(columns[uname].text, `\`, "")
	for _, i := range []int{mtime, inode} {
		columns[i] = integer(0)
		if len(parts) > sha256 { // Wazuh stores these fields only if the sum includes a SHA-256
			columns[i] = integer(leadingInt(parts[i]))
		}
	}
	return columns, true
}

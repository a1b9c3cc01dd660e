package agentdb

import (
	"crypto/sha256"
	"encoding/binary"
	"strconv"

	"testudo/internal/platform/sqlitedb"
)

// Indexes of the columns that a worker sends for each agent, not counting the id. The
// columns that rarely change ("stable") come first, and those that change often
// ("volatile") follow.
const (
	colName = iota
	colIP
	colOSName
	colOSVersion
	colOSMajor
	colOSMinor
	colOSCodename
	colOSBuild
	colOSPlatform
	colOSUname
	colOSArch
	colVersion
	colConfigSum
	colMergedSum
	colManagerHost
	colNodeName
	colGroupConfigStatus
	stableColumns // number of stable columns
)

const (
	colLastKeepalive = iota + stableColumns
	colConnectionStatus
	colDisconnectionTime
	colStatusCode
	allColumns
)

// columnOf returns the column index for a JSON member's name, or -1 if it isn't a
// column.
func columnOf(name string) int {
	switch name {
	case "name":
		return colName
	case "ip":
		return colIP
	case "os_name":
		return colOSName
	case "os_version":
		return colOSVersion
	case "os_major":
		return colOSMajor
	case "os_minor":
		return colOSMinor
	case "os_codename":
		return colOSCodename
	case "os_build":
		return colOSBuild
	case "os_platform":
		return colOSPlatform
	case "os_uname":
		return colOSUname
	case "os_arch":
		return colOSArch
	case "version":
		return colVersion
	case "config_sum":
		return colConfigSum
	case "merged_sum":
		return colMergedSum
	case "manager_host":
		return colManagerHost
	case "node_name":
		return colNodeName
	case "last_keepalive":
		return colLastKeepalive
	case "connection_status":
		return colConnectionStatus
	case "disconnection_time":
		return colDisconnectionTime
	case "group_config_status":
		return colGroupConfigStatus
	case "status_code":
		return colStatusCode
	default:
		return -1
	}
}

// infoRow holds one agent's data from a worker's report to the master.
type infoRow struct {
	id        value
	columns   [allColumns]value
	hasLabels bool // the member "labels" is present and is an array
	labels    []label
}

// label is one label in a worker's report. Its id names the agent that gets the label. This
// is normally, but not always, the agent under which the label is listed.
type label struct {
	id         int32
	key, value string
}

// reset clears the row for the next agent, but keeps the labels slice for reuse.
func (r *infoRow) reset() {
	labels := r.labels
	clear(labels)
	*r = infoRow{labels: labels[:0]}
}

// infoRow parses one agent's JSON object from a worker's report into r. If a member
// appears twice, the first wins.
func (s *scanner) infoRow(r *infoRow) bool {
	r.reset()
	if s.Peek() != '{' {
		s.Skip(maxDepth)
		return s.OK()
	}
	var seen [allColumns]bool
	seenID, seenLabels := false, false
	for s.Enter('{'); s.More('}'); {
		name := s.Key()
		switch col := columnOf(name); {
		case col >= 0 && !seen[col]:
			seen[col], r.columns[col] = true, s.value(maxDepth)
		case name == "id" && !seenID:
			seenID, r.id = true, s.value(maxDepth)
		case name == "labels" && !seenLabels && s.Peek() == '[':
			seenLabels, r.hasLabels = true, true
			for s.Enter('['); s.More(']'); {
				s.label(r)
			}
		default:
			seenLabels = seenLabels || name == "labels"
			s.Skip(maxDepth)
		}
	}
	return s.OK()
}

// label reads one label and keeps it if it is complete.
func (s *scanner) label(r *infoRow) {
	if s.Peek() != '{' {
		s.Skip(maxDepth)
		return
	}
	var id, key, content value
	var hasID, hasKey, hasContent bool // if a JSON key is repeated, the first one wins
	for s.Enter('{'); s.More('}'); {
		switch name := s.Key(); {
		case name == "id" && !hasID:
			id, hasID = s.value(maxDepth), true
		case name == "key" && !hasKey:
			key, hasKey = s.value(maxDepth), true
		case name == "value" && !hasContent:
			content, hasContent = s.value(maxDepth), true
		default:
			s.Skip(maxDepth)
		}
	}
	if id.kind == number && key.kind == text && content.kind == text {
		r.labels = append(r.labels, label{id: id.number, key: key.text, value: content.text})
	}
}

// bind binds v to a statement's parameter.
func bind(st *sqlitedb.Stmt, param int, v *value) {
	switch v.kind {
	case number:
		st.BindInt64(param, int64(v.number))
	case text:
		st.BindText(param, v.text)
	default:
		st.BindNull(param)
	}
}

// fingerprint hashes the row's stable columns and labels. The result is never 0 and is
// the same on every node (docs/internals/extensions.md).
func (r *infoRow) fingerprint() uint64 {
	var buf [1024]byte
	b := buf[:0]
	for i := range stableColumns {
		v := &r.columns[i]
		b = append(b, byte(v.kind))
		if v.kind == number {
			b = strconv.AppendInt(b, int64(v.number), 10)
		}
		b = append(append(b, v.text...), 0)
	}
	if r.hasLabels {
		b = append(b, 'L')
		for i := range r.labels {
			l := &r.labels[i]
			b = append(strconv.AppendInt(b, int64(l.id), 10), 0)
			b = append(append(b, l.key...), 0)
			b = append(append(b, l.value...), 0)
		}
	}
	sum := sha256.Sum256(b)
	return binary.BigEndian.Uint64(sum[:]) | 1
}

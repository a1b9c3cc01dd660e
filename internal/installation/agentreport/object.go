package agentreport

import (
	"errors"
	"fmt"
	"slices"
	"strconv"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/jsontext"
)

// The keys of a report in the object format. Each key is the sync status of the agents that
// are listed under it.
const (
	memberRows       = "syncreq"
	memberKeepalives = "syncreq_keepalive"
	memberStatuses   = "syncreq_status"
)

// MaxAgents is the maximum number of entries in one report. A limit on bytes isn't enough,
// because a tiny entry takes ten times its size in memory.
const MaxAgents = 500_000

var (
	// ErrTooMany is returned for an object with more than MaxAgents entries.
	ErrTooMany = fmt.Errorf("more than %d agents", MaxAgents)

	errNoID = errors.New("an agent has no 'id'")
)

// Object is a decoded report in the object format.
type Object struct {
	Rows    []Row // the complete rows, converted to the list format
	Updates []Update
	Members int // number of members, which Wazuh reports as the number of chunks
}

// Update is a keep-alive or a change of the connection status.
type Update struct {
	ID             agent.ID
	IsKeepalive    bool
	Status         agent.Status
	DisconnectedAt int64
	Code           int32
	Version        string // "" leaves the stored version unchanged

	// The report carries neither a node name nor a time, so the receiver sets these fields.
	Node string // the worker that sent the update; "" if that isn't known
	Seen int64  // the agent was connected at this Unix time or later; 0 keeps the stored time
}

// IsConnected reports whether the update sets the agent to active or pending.
func (u *Update) IsConnected() bool { return u.Status == agent.Active || u.Status == agent.Pending }

// ParseObject decodes a report in the object format. The result shares no memory with text.
func ParseObject(text []byte) (Object, error) {
	var o Object
	s := jsontext.NewScanner(text, jsontext.Strict)
	for s.Enter('{'); s.More('}'); {
		o.Members++
		member := string(s.Key())
		if member != memberRows && member != memberKeepalives && member != memberStatuses || s.Peek() == 'n' {
			s.Skip(maxDepth)
			continue
		}
		for s.Enter('['); s.More(']'); {
			switch {
			case len(o.Rows)+len(o.Updates) == MaxAgents:
				return Object{}, ErrTooMany
			case member == memberRows:
				o.Rows = append(o.Rows, convertRow(&s))
			default:
				o.Updates = append(o.Updates, readUpdate(&s, member == memberKeepalives))
			}
		}
	}
	if err := s.End(); err != nil {
		return Object{}, err
	}
	return o, nil
}

// convertRow reads a complete row in the object format and converts it to the list format.
// It adds the agent's id to each label. It always writes "labels", because the stored
// labels are removed only if that array is present and empty.
func convertRow(s *scanner) Row {
	var row Row
	var labels []byte
	hasID, text := false, append(make([]byte, 0, 32), '{')
	for s.Enter('{'); s.More('}'); {
		key := s.Key()
		switch string(key) {
		case "id":
			row.ID, hasID = agent.ID(readNumber(s)), true
		case "labels":
			labels = s.Value(maxDepth)
		default:
			row.HasName = row.HasName || string(key) == "name"
			text = append(jsontext.AppendRaw(text, key), ':')
			text = append(append(text, s.Value(maxDepth)...), ',')
		}
	}
	if !hasID {
		s.Fail(errNoID)
	}
	text = append(appendID(text, row.ID), `,"labels":[`...)
	if len(labels) > 0 && labels[0] == '[' {
		inner := jsontext.NewScanner(labels, jsontext.Strict)
		for inner.Enter('['); inner.More(']'); {
			text, row.HasLabels = convertLabel(text, &inner, row.ID, row.HasLabels)
		}
		if err := inner.Err(); err != nil {
			s.Fail(fmt.Errorf("labels of agent %s: %w", row.ID, err))
		}
	}
	text = append(text, "]}"...)
	row.JSON = text
	return row
}

func appendID(dst []byte, id agent.ID) []byte {
	return strconv.AppendInt(append(dst, `"id":`...), int64(id), 10)
}

// convertLabel reads a label and appends it to dst. A missing key or value is treated as
// empty, and a label with neither is skipped. hasLabels and the boolean result say whether
// dst ends with a label, before and after the call.
func convertLabel(dst []byte, s *scanner, id agent.ID, hasLabels bool) ([]byte, bool) {
	var key, value []byte
	for s.Enter('{'); s.More('}'); {
		switch string(s.Key()) {
		case "key":
			key = s.String()
		case "value":
			value = s.String()
		default:
			s.Skip(maxDepth)
		}
	}
	if len(key)+len(value) == 0 {
		return dst, hasLabels
	}
	if hasLabels {
		dst = append(dst, ',')
	}
	dst = append(appendID(append(dst, '{'), id), `,"key":`...)
	dst = append(jsontext.AppendRaw(dst, key), `,"value":`...)
	return append(jsontext.AppendRaw(dst, value), '}'), true
}

func readUpdate(s *scanner, isKeepalive bool) Update {
	u, hasID := Update{IsKeepalive: isKeepalive}, false
	for s.Enter('{'); s.More('}'); {
		switch string(s.Key()) {
		case "id":
			u.ID, hasID = agent.ID(readNumber(s)), true
		case "version":
			u.Version = string(s.String())
		case "connection_status":
			u.Status = agent.Status(s.String())
		case "disconnection_time":
			u.DisconnectedAt = int64(readNumber(s))
		case "status_code":
			u.Code = readNumber(s)
		default:
			s.Skip(maxDepth)
		}
	}
	switch {
	case !hasID:
		s.Fail(errNoID)
	case isKeepalive:
		u.Status, u.DisconnectedAt, u.Code = agent.Active, 0, 0
	case !slices.Contains(agent.Statuses(), u.Status):
		s.Fail(fmt.Errorf("agent %s has the unknown connection_status %.32q", u.ID, u.Status))
	}
	return u
}

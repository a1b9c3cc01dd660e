// Package agentreport parses and converts the two JSON formats in which workers report
// their agents' states (docs/internals/agent-sync.md#agent-info). A list is a JSON array of
// complete rows. An object, the form of Wazuh 4.13 and later, holds complete rows and
// partial updates. The agent database accepts only lists.
package agentreport

import (
	"bytes"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/jsontext"
)

// maxDepth bounds the nesting of one value in a report.
const maxDepth = 60

type scanner = jsontext.Scanner[[]byte]

// Row is one element of a list.
type Row struct {
	ID        agent.ID
	JSON      []byte
	HasName   bool // false for the partial rows that the wazuh-db of 4.13 and later returns
	HasLabels bool // the row has at least one label
}

// Split returns the rows of a list. Each Row.JSON is a subslice of list, not a copy.
func Split(list []byte) ([]Row, error) {
	var rows []Row
	s := jsontext.NewScanner(list, jsontext.Shallow)
	for s.Enter('['); s.More(']'); {
		s.Peek()
		start := s.Offset()
		row := readRow(&s)
		row.JSON = list[start:s.Offset()]
		rows = append(rows, row)
	}
	if err := s.End(); err != nil {
		return nil, err
	}
	return rows, nil
}

func readRow(s *scanner) (row Row) {
	hasID := false
	for s.Enter('{'); s.More('}'); {
		switch string(s.Key()) {
		case "id":
			row.ID, hasID = agent.ID(readNumber(s)), true
		case "labels":
			row.HasLabels = bytes.IndexByte(s.Value(maxDepth), '{') > 0
		case "name":
			row.HasName = true
			fallthrough
		default:
			s.Skip(maxDepth)
		}
	}
	if !hasID {
		s.Fail(errNoID)
	}
	return row
}

func readNumber(s *scanner) int32 { return jsontext.Int32(string(s.Number())) }

// Join encodes rows as a list; it is the inverse of Split.
func Join(rows []Row) []byte {
	list := []byte{'['}
	for i, row := range rows {
		if i > 0 {
			list = append(list, ',')
		}
		list = append(list, row.JSON...)
	}
	return append(list, ']')
}

// IDs returns the agent id of each row.
func IDs(rows []Row) []agent.ID {
	ids := make([]agent.ID, len(rows))
	for i, row := range rows {
		ids[i] = row.ID
	}
	return ids
}

// ToObject converts lists into one report in the object format, with all their rows in the
// member "syncreq". It replaces invalid UTF-8 with U+FFFD, because a Wazuh node would
// otherwise reject the whole report.
func ToObject(lists [][]byte) []byte {
	object := []byte(`{"` + memberRows + `": [`)
	empty := len(object)
	for _, list := range lists {
		rows := bytes.TrimSuffix(bytes.TrimPrefix(bytes.TrimSpace(list), []byte("[")), []byte("]"))
		if len(rows) > 0 && len(object) > empty {
			object = append(object, ',')
		}
		object = append(object, rows...)
	}
	return bytes.ToValidUTF8(append(object, "]}"...), []byte("\uFFFD"))
}

package agentreport

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/jsontext"
)

var errManager = errors.New("the report changes agent 000, which is the master itself")

// Attribute returns a list in which each row that names a node names the given one, and each
// label belongs to its row's agent. It fails for a row of the manager.
func Attribute(list []byte, node string) ([]byte, error) {
	rows, err := Split(list)
	if err != nil {
		return nil, err
	}
	for i := range rows {
		row := &rows[i]
		if row.ID <= agent.Manager {
			return nil, errManager
		}
		if row.JSON, err = attributeRow(row, node); err != nil {
			return nil, fmt.Errorf("agent %s: %w", row.ID, err)
		}
	}
	return Join(rows), nil
}

// attributeRow encodes a row again. It leaves out members whose names a database might read as
// those of others, for example by ignoring case.
func attributeRow(row *Row, node string) ([]byte, error) {
	text := appendID(append(make([]byte, 0, len(row.JSON)+len(node)), '{'), row.ID)
	s := jsontext.NewScanner(row.JSON, jsontext.Shallow)
	for s.Enter('{'); s.More('}'); {
		key := string(s.Key())
		value := s.Value(maxDepth)
		switch {
		case key == "id" || strings.Trim(key, "abcdefghijklmnopqrstuvwxyz_") != "":
			continue
		case key == "node_name" && !slices.Contains([]string{"null", `""`, `"unknown"`}, string(value)):
			value = jsontext.AppendUTF8(nil, node)
		case key == "labels" && s.OK() && value[0] == '[':
			value = attributeLabels(value, row.ID)
		}
		text = append(append(jsontext.AppendRaw(append(text, ','), key), ':'), value...)
	}
	return append(text, '}'), s.End()
}

// attributeLabels puts the agent's id first in each label, where it overrides a later one.
func attributeLabels(labels []byte, id agent.ID) []byte {
	text := []byte{'['}
	s := jsontext.NewScanner(labels, jsontext.Shallow)
	for s.Enter('['); s.More(']'); {
		label := s.Value(maxDepth)
		if !s.OK() || label[0] != '{' || !bytes.Contains(label, []byte{'"'}) {
			continue
		}
		if len(text) > 1 {
			text = append(text, ',')
		}
		text = append(append(appendID(append(text, '{'), id), ','), label[1:]...)
	}
	return append(text, ']')
}

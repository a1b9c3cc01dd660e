package syscollector

import (
	"context"
	"fmt"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/platform/cjson"
)

// delta stores a changed row. It adds a field to the event for every column of the table,
// including empty columns. The event is passed to the rules even if the row can't be
// stored.
func (d *Decoder) delta(ctx context.Context, e *event.Event, table string, message cjson.Value) (toRules bool, err error) {
	columns, ok := deltaColumns[table]
	if !ok {
		return false, fmt.Errorf("(1287): Incorrect/unknown type value %s", table)
	}
	// Reject an operation with a space, because the database would read the text after the
	// space as the row. The database does all other validation of the operation.
	operation, row := message.Get("operation").Text(), message.Get("data")
	if operation == "" || strings.Contains(operation, " ") || !row.IsObject() {
		return false, fmt.Errorf("(1284): Incorrect/unknown operation, type: %s", table)
	}
	var protocol cjson.Value
	if table == "network_address" && row.Get("proto").IsNumber() {
		protocol = row.Get("proto")
	}
	for _, c := range columns {
		var text string
		switch value := row.Get(c.member); {
		case value.IsNumber() && value == protocol:
			text = protocolName(protocol)
		case value.IsString() || value.IsNumber():
			text = value.Field()
		}
		module.AddField(e, c.field, text)
	}
	module.AddField(e, "operation_type", operation)

	d.buffer = d.buffer[:0]
	for _, word := range [...]string{"agent", e.AgentID, "dbsync", table, operation} {
		d.buffer = append(append(d.buffer, word...), ' ')
	}
	d.buffer = appendRow(d.buffer, row, protocol)
	if err := d.database.Post(ctx, string(d.buffer)); err != nil {
		return true, fmt.Errorf("dbsync %s: %w", table, err)
	}
	return true, nil
}

// protocolName converts the protocol number that an agent sends to a name: "ipv4" for 0,
// otherwise "ipv6".
func protocolName(number cjson.Value) string {
	if number.Int() == 0 {
		return "ipv4"
	}
	return "ipv6"
}

// appendRow appends a row as JSON. protocol is the row's member "proto", or the zero Value;
// its number is replaced with the protocol's name.
func appendRow(dst []byte, row, protocol cjson.Value) []byte {
	if !protocol.Exists() {
		return row.Append(dst)
	}
	separator := byte('{')
	for member := range row.All() {
		dst, separator = append(dst, separator), ','
		if member == protocol {
			dst = append(append(append(dst, `"proto":"`...), protocolName(protocol)...), '"')
		} else {
			dst = member.AppendMember(dst)
		}
	}
	return append(dst, '}')
}

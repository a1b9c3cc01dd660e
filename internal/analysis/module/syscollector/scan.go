package syscollector

import (
	"context"
	"crypto/sha1" //nolint:gosec // Wazuh identifies packages by SHA-1
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/platform/cjson"
)

// scanKind describes one type of scan message that old agents send.
type scanKind struct {
	object  string // the member that holds the row
	columns []column
	save    string // the command that stores a row
	end     string // the command that deletes the rows of other scans; "" if the table has one row

	// stopsAtFailure makes the decoder ignore the rest of a scan after a failed request.
	// The scan's end message is ignored too, so the previous scan's rows aren't deleted.
	stopsAtFailure bool
}

var scanKinds = map[string]*scanKind{
	"port":     {object: "port", columns: portColumns, save: "port save", end: "port del", stopsAtFailure: true},
	"program":  {object: "program", columns: programColumns, save: "package save", end: "package del", stopsAtFailure: true},
	"process":  {object: "process", columns: processColumns, save: "process save", end: "process del", stopsAtFailure: true},
	"network":  {object: "iface", columns: interfaceColumns, save: "netinfo save", end: "netinfo del"},
	"hotfix":   {save: "hotfix save", end: "hotfix del"},
	"hardware": {object: "inventory", columns: hardwareColumns, save: "hardware save"},
	"OS":       {object: "inventory", columns: systemColumns, save: "osinfo set"},
}

// scanKey is the key of Decoder.failed, which holds the ids of scans that have failed.
type scanKey struct {
	agentID string
	kind    *scanKind
}

// maxFailed is the number of failed scans that a decoder remembers.
const maxFailed = 4096

// scan stores a row of an old agent's scan, or ends the scan. It waits for the database's
// replies, because the event must not reach the rules if the database refuses it.
func (d *Decoder) scan(ctx context.Context, e *event.Event, messageType string, message cjson.Value) error {
	base, isEnd := strings.CutSuffix(messageType, "_end")
	kind := scanKinds[base]
	if kind == nil || isEnd && kind.end == "" {
		return fmt.Errorf("unknown message type %q", messageType)
	}
	id := message.Get("ID")
	if !id.IsNumber() && kind.end != "" {
		return errors.New("the message has no scan ID")
	}
	key := scanKey{e.AgentID, kind}
	if failed, ok := d.failed[key]; ok && failed == id.Int() {
		return nil
	}
	delete(d.failed, key)

	var err error
	switch {
	case isEnd:
		_, err = d.request.Start(e.AgentID, kind.end).Int(id.Int()).Query(ctx, d.database)
	case base == "hotfix":
		err = d.saveHotfix(ctx, e, kind, message)
	default:
		err = d.saveRow(ctx, e, kind, message)
	}
	if err != nil && kind.stopsAtFailure {
		d.rememberFailure(key, id.Int())
	}
	return err
}

// rememberFailure records a failed scan. If d.failed is full, it first evicts an arbitrary
// entry.
func (d *Decoder) rememberFailure(key scanKey, id int) {
	for other := range d.failed {
		if len(d.failed) < maxFailed {
			break
		}
		delete(d.failed, other)
	}
	key.agentID = strings.Clone(key.agentID) // don't retain the message
	d.failed[key] = id
}

func (d *Decoder) saveHotfix(ctx context.Context, e *event.Event, kind *scanKind, message cjson.Value) error {
	hotfix, time := message.Get("hotfix"), message.Get("timestamp")
	if !hotfix.IsString() || !time.IsString() {
		return nil
	}
	module.AddField(e, "hotfix", hotfix.Text())
	_, err := d.start(e, kind.save, message, time).Text(hotfix.Text()).Rest("").Query(ctx, d.database)
	return err
}

func (d *Decoder) saveRow(ctx context.Context, e *event.Event, kind *scanKind, message cjson.Value) error {
	row := message.Get(kind.object)
	if !row.IsObject() {
		return nil
	}
	request := d.start(e, kind.save, message, message.Get("timestamp"))
	addColumns(request, e, kind.columns, row)
	if kind.object == "program" {
		request.Text(packageID(row))
	}
	if _, err := request.Query(ctx, d.database); err != nil || kind.object != "iface" {
		return err
	}
	return d.saveProtocols(ctx, e, message, row)
}

// start begins a request whose first argument is the message's scan id and whose second is
// the string "second". A missing value is sent as NULL.
func (d *Decoder) start(e *event.Event, command string, message, second cjson.Value) *module.Request {
	request := d.request.Start(e.AgentID, command)
	if id := message.Get("ID"); id.IsNumber() {
		request.Int(id.Int())
	} else {
		request.Null()
	}
	addText(request, second)
	return request
}

// addText adds a string to a request, or NULL for any other value.
func addText(request *module.Request, value cjson.Value) {
	if value.IsString() {
		request.Text(value.Text())
	} else {
		request.Null()
	}
}

// addColumns adds a row's values to a request as arguments, and to the event as fields.
// A missing value makes no field.
func addColumns(request *module.Request, e *event.Event, columns []column, row cjson.Value) {
	for _, c := range columns {
		var argument, field string
		switch value := row.Get(c.member); {
		case c.format == text && value.IsString():
			argument, field = value.Text(), value.Text()
		case c.format == integer && value.IsNumber():
			argument = strconv.Itoa(value.Int())
			field = argument
		case c.format == decimal && value.IsNumber():
			argument = strconv.FormatFloat(value.Float(), 'f', 6, 64)
			field = argument
		case c.format == list && value.IsArray():
			argument, field = strings.Join(texts(value), ","), formatted(value)
		default:
			request.Null()
			continue
		}
		request.Text(argument)
		module.AddField(e, c.field, field)
	}
}

// texts returns the strings in an array.
func texts(array cjson.Value) []string {
	all := make([]string, 0, array.Len())
	for element := range array.All() {
		if element.IsString() {
			all = append(all, element.Text())
		}
	}
	return all
}

// formatted formats an array for use as a field value, such as `["-a", "-b"]`.
func formatted(array cjson.Value) string {
	text := []byte{'['}
	for element := range array.All() {
		if len(text) > 1 {
			text = append(text, ", "...)
		}
		text = element.Append(text)
	}
	return string(append(text, ']'))
}

// packageID returns the item_id of a package.
func packageID(row cjson.Value) string {
	key := row.Get("name").Text() + row.Get("version").Text() + row.Get("architecture").Text()
	sum := sha1.Sum([]byte(key)) //nolint:gosec // an identifier, not a signature
	return hex.EncodeToString(sum[:])
}

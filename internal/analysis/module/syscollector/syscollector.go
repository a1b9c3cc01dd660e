// Package syscollector decodes the system inventory that agents send. It covers their
// hardware, system, packages, hotfixes, processes, ports, network interfaces, users,
// groups, services and browser extensions (docs/reference/modules.md).
//
// Agents since 4.2 send deltas, each with one changed row. Older agents send all rows
// of each scan, followed by a message that ends the scan.
package syscollector

import (
	"context"
	"errors"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/platform/cjson"
)

// name is the name of the decoder, and the location of its messages.
const name = "syscollector"

var identity = &event.Decoder{Name: name, Type: module.Type}

// Decoder decodes inventory messages. It is not safe for concurrent use.
type Decoder struct {
	database module.Database
	document cjson.Document
	buffer   []byte         // reused to build the database request for a delta
	request  module.Request // builds the database requests for a scan
	failed   map[scanKey]int
}

// New returns a Decoder.
func New(env module.Env) *Decoder {
	return &Decoder{database: env.Database, failed: map[scanKey]int{}}
}

// Fork returns a Decoder with buffers of its own, which shares the state of scans with d.
func (d *Decoder) Fork() *Decoder {
	return &Decoder{database: d.database, failed: d.failed}
}

// Decode implements module.Decoder.
func (d *Decoder) Decode(ctx context.Context, e *event.Event) (toRules bool, err error) {
	e.Decoder = identity
	if err := module.CheckPlace(e, name); err != nil {
		return false, err
	}
	message, ok := module.ParseLog(e, &d.document)
	if !ok {
		return false, errors.New("the message isn't valid JSON")
	}
	kind := message.Get("type").Text()
	module.AddField(e, "type", kind)
	if table, ok := strings.CutPrefix(kind, "dbsync_"); ok {
		return d.delta(ctx, e, table, message)
	}
	err = d.scan(ctx, e, kind, message)
	return err == nil, err
}

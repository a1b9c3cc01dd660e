// Package ciscat decodes the results of CIS-CAT, a benchmark scanner that agents can run
// (docs/reference/modules.md).
package ciscat

import (
	"context"
	"errors"
	"strconv"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/analysis/rules/decoder"
	"testudo/internal/platform/cjson"
)

var identity = &event.Decoder{Name: "ciscat", Type: module.Type}

// Decoder decodes CIS-CAT messages. It is not safe for concurrent use.
type Decoder struct {
	database module.Database
	fields   *decoder.JSONFields
	document cjson.Document
	request  module.Request
}

// New returns a Decoder.
func New(env module.Env) *Decoder {
	return &Decoder{database: env.Database, fields: decoder.NewJSONFields()}
}

// Decode implements module.Decoder. It turns the members of a message into fields, and
// stores the summary of a scan. The rules see an event only if there is no error.
func (d *Decoder) Decode(ctx context.Context, e *event.Event) (toRules bool, err error) {
	e.Decoder = identity
	if err := module.CheckPlace(e, "wodle_cis-cat"); err != nil {
		return false, err
	}
	message, ok := module.ParseLog(e, &d.document)
	if !ok {
		return false, errors.New("the message isn't valid JSON")
	}
	kind := message.Get("type")
	if !kind.IsString() {
		return false, errors.New("the message has no type")
	}
	if kind.Text() == "scan_info" {
		if err := d.save(ctx, e.AgentID, message); err != nil {
			return false, err
		}
	}
	d.fields.Read(e)
	return true, nil
}

// save stores the summary of a scan. It waits for the database's reply, because the event
// must not reach the rules if the database refuses it.
func (d *Decoder) save(ctx context.Context, agentID string, message cjson.Value) error {
	summary := message.Get("cis")
	if !summary.IsObject() {
		return errors.New("the scan_info message has no object 'cis'")
	}
	request := d.request.Start(agentID, "ciscat save")
	addNumber(request, message.Get("scan_id"))
	for _, name := range [...]string{"timestamp", "benchmark", "profile"} {
		if value := summary.Get(name); value.IsString() {
			request.Text(value.Text())
		} else {
			request.Null()
		}
	}
	for _, name := range [...]string{"pass", "fail", "error", "notchecked", "unknown"} {
		addNumber(request, summary.Get(name))
	}
	switch score := summary.Get("score"); {
	case !score.Exists():
		request.Null()
	case score.IsString():
		request.Int(leadingNumber(score.Text()))
	default:
		return errors.New("the score of the scan_info message isn't a string")
	}
	_, err := request.Query(ctx, d.database)
	return err
}

// addNumber adds a number to a request, or NULL for any other value.
func addNumber(request *module.Request, value cjson.Value) {
	if value.IsNumber() {
		request.Int(value.Int())
	} else {
		request.Null()
	}
}

// leadingNumber returns the whole number at the start of a score such as "33.5%", or 0.
func leadingNumber(score string) int {
	score = strings.TrimSpace(score)
	digits := len(score) - len(strings.TrimLeft(score, "0123456789"))
	n, _ := strconv.ParseInt(score[:digits], 10, 32) // 0 without digits, and clamped if too large
	return int(n)
}

package operation

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net/http"

	"testudo/internal/api/call/result"
	"testudo/internal/api/functions/fleetapi"
	"testudo/internal/installation/errcode"
)

// maxExports limits the CSV files that a node holds in memory at once.
const maxExports = 4

// askFleet answers a question about the fleet with one page, or with all pages as CSV.
func (r *Runner) askFleet(ctx context.Context, q *request) (*Answer, error) {
	if q.params.text("format") != "csv" {
		op := *q.op
		op.RawType = ""
		asJSON := *q
		asJSON.op = &op
		return r.answer(&asJSON, r.call(ctx, q, &op.Calls[0], nil))
	}
	release := func() { r.exports.Add(-1) }
	if r.exports.Add(1) > maxExports {
		release()
		return nil, errcode.New(errcode.Busy, "exports")
	}
	file, err := r.exportFleet(ctx, q)
	if err != nil {
		release()
		return nil, err
	}
	return &Answer{Status: http.StatusOK, ContentType: q.op.RawType + "; charset=utf-8", body: file, release: release}, nil
}

func (r *Runner) exportFleet(ctx context.Context, q *request) ([]byte, error) {
	first, err := r.prepare(ctx, q, &q.op.Calls[0], nil)
	if err != nil {
		return nil, err
	}
	var query fleetapi.Query
	if err := json.Unmarshal(first.Args.JSON(), &query); err != nil {
		return nil, errcode.New(errcode.InvalidQuestion, "a number is too large")
	}
	askPage := func(ctx context.Context, _ string, args json.RawMessage) (_ json.RawMessage, err error) {
		next := *first
		if next.Args, err = result.SplitObject(args); err != nil {
			return nil, err
		}
		page := r.send(ctx, &next)
		if page.err != nil {
			return nil, page.err
		}
		defer page.Done()
		plain, ok := page.Result.(*result.Plain)
		if !ok {
			return nil, errors.New("the function returned no page")
		}
		return plain.Body, nil
	}
	var file bytes.Buffer
	err = fleetapi.Export(ctx, askPage, first.Function.Name, query, &file)
	return file.Bytes(), err
}

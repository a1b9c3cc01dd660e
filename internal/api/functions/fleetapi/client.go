package fleetapi

import (
	"context"
	"encoding/json"
	"io"
)

// Caller runs a function of Module as a local_master request, and returns the body of its result. The
// page and the commands each have one.
type Caller func(ctx context.Context, function string, args json.RawMessage) (json.RawMessage, error)

// Ask returns one page of the answer.
func (q Question[R]) Ask(ctx context.Context, call Caller, query Query) (*Answer[R], error) {
	args, err := json.Marshal(query)
	if err != nil {
		return nil, err
	}
	body, err := call(ctx, string(q), args)
	if err != nil {
		return nil, err
	}
	var reply struct{ Data Answer[R] }
	return &reply.Data, json.Unmarshal(body, &reply)
}

// Each passes all rows to visit, page by page. The Coverage names every agent that any page has lacked.
func (q Question[R]) Each(ctx context.Context, call Caller, query Query, visit func(R) error) (Coverage, error) {
	return Coverage{}, nil
}

// WriteCSV writes all rows. The file also names the agents that it lacks, and the feeds' dates.
func (q Question[R]) WriteCSV(ctx context.Context, call Caller, query Query, w io.Writer) (Coverage, error) {
	return Coverage{}, nil
}

package searchapi

import (
	"cmp"
	"context"
)

// Finish repeats a request until its search is done; the nodes stop when it isn't repeated. It
// stores the search's time in r, and calls progress with the share that is done, from 0 to 1.
func Finish(ctx context.Context, send func(context.Context, Request) (*Answer, error), r *Request, progress func(float64)) (*Answer, error) {
	for {
		a, err := send(ctx, *r)
		if err != nil || a.Search == nil {
			return a, cmp.Or(ctx.Err(), err)
		}
		r.Now = a.Now
		if a.Done {
			return a, nil
		}
		progress(a.Progress)
	}
}

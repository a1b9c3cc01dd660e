package alertbucket

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"
)

// Open reads the indexes of some objects of one day, and orders them as Objects does. It replaces an
// unreadable summary with its pieces. With an error, it also returns the indexes that it could read.
func (b *Bucket) Open(ctx context.Context, objects []Object) ([]*Index, error) {
	o := opening{Bucket: b}
	err := o.openAll(ctx, objects)
	if err == nil {
		err = o.replaceSummaries(ctx)
	}
	slices.SortFunc(o.indexes, func(a, b *Index) int { return a.Compare(b.Object) })
	return o.indexes, cmp.Or(err, o.failure)
}

// opening is one call of Open.
type opening struct {
	*Bucket

	mu      sync.Mutex
	indexes []*Index
	blocks  int
	unread  []Object // summaries
	failure error    // error of a piece
}

// openAll returns only an error that ends the opening.
func (o *opening) openAll(ctx context.Context, objects []Object) error {
	reading, ctx := errgroup.WithContext(ctx)
	reading.SetLimit(Requests)
	for _, object := range objects {
		reading.Go(func() error {
			x, err := o.open(ctx, object)
			if ctx.Err() != nil || IsOutage(err) {
				return cmp.Or(err, ctx.Err())
			}
			return o.add(object, x, err)
		})
	}
	return reading.Wait()
}

func (o *opening) add(object Object, x *Index, failure error) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	switch {
	case x == nil && object.IsSummary:
		o.unread = append(o.unread, object)
	case x == nil:
		o.failure = failure
	case o.blocks+len(x.Blocks) > maxDayBlocks:
		return ErrTooLarge
	default:
		o.blocks += len(x.Blocks)
		o.indexes = append(o.indexes, x)
	}
	return nil
}

func (o *opening) replaceSummaries(ctx context.Context) error {
	var missing int64
	batches := make([]Batch, len(o.unread))
	for i, summary := range o.unread {
		batches[i] = summary.Batch
		missing += summary.To - summary.From
	}
	pieces, err := o.pieces(ctx, batches)
	if err != nil {
		return err
	}
	for _, piece := range pieces {
		missing -= piece.To - piece.From
	}
	if missing > 0 {
		o.failure = o.unread[0].failure(errors.New("it is unreadable, and some of its pieces are gone"))
	}
	return o.openAll(ctx, pieces)
}

package keystore

import (
	"context"
	"slices"

	"testudo/internal/platform/commit"
)

// op is one operation on its way through the writer.
type op struct {
	commit.Ticket
	add     *Addition
	remove  string // an id, when add is nil
	only    *Entry // if set, what the id must belong to
	purge   bool
	refresh bool // instead: only look at the file

	result Entry
	err    error
}

// begin claims the operations of a batch and leaves out those that were given up.
func begin(batch []*op) []*op {
	return slices.DeleteFunc(batch, func(o *op) bool { return !o.Start() })
}

// run does it on a plan. It may be repeated on another one, of a file that may
// have come to hold what the first one made.
func (o *op) run(p *plan, purge bool) {
	done := o.result
	o.result, o.err = Entry{}, nil
	switch {
	case o.add != nil && p.holds(done):
		o.result = done
	case o.refresh:
	case o.add != nil:
		o.result, o.err = p.add(o.add, purge)
	case o.only != nil && !p.holds(*o.only):
		o.err = ErrUnknown
	default:
		o.result, o.err = p.remove(o.remove, purge || o.purge)
	}
}

// submit hands an operation to the writer and waits for its end.
func (s *Store) submit(ctx context.Context, o *op) (Entry, error) {
	if err := s.ops.Submit(ctx, o); err != nil {
		return Entry{}, err
	}
	return o.result, o.err
}

// answer tells the callers of a batch how it went; err, if any, is what they all
// get that have no error of their own.
func answer(batch []*op, err error) {
	for _, o := range batch {
		if o.err == nil && err != nil {
			o.result, o.err = Entry{}, err
		}
		o.Finish()
	}
}

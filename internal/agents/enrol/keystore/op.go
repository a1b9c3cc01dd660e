package keystore

import (
	"context"
	"slices"

	"testudo/internal/platform/groupcommit"
)

// op is an operation that is queued for the writer goroutine.
type op struct {
	groupcommit.Ticket
	add     *Addition
	remove  string // id to remove, if add is nil
	purge   bool
	refresh bool // only reload the file; the fields above are unused
	confirm bool // change nothing, only check that this node is still the master; see Store.Confirm

	result Entry
	err    error
}

// begin marks the operations of a batch as started, and drops those that their callers
// have cancelled.
func begin(batch []*op) []*op {
	return slices.DeleteFunc(batch, func(o *op) bool { return !o.Start() })
}

// run applies the operation to a plan. It runs again when a batch is retried. If the
// first attempt has already written an addition to the file, run keeps that result
// instead of adding the entry twice.
func (o *op) run(p *plan, purge bool) {
	done := o.result
	o.result, o.err = Entry{}, nil
	switch {
	case o.add != nil && p.contains(done):
		o.result = done
	case !o.changes():
	case o.add != nil:
		o.result, o.err = p.add(o.add, purge)
	default:
		o.result, o.err = p.remove(o.remove, purge || o.purge)
	}
}

// changes reports whether the operation asks to add or remove an entry.
func (o *op) changes() bool { return !o.refresh && !o.confirm }

// submit queues an operation and waits for its result.
func (s *Store) submit(ctx context.Context, o *op) (Entry, error) {
	if err := s.ops.Submit(ctx, o); err != nil {
		return Entry{}, err
	}
	return o.result, o.err
}

// answer completes the operations of a batch. If err isn't nil, it becomes the result
// of each operation that has no error of its own.
func answer(batch []*op, err error) {
	for _, o := range batch {
		if o.err == nil && err != nil {
			o.result, o.err = Entry{}, err
		}
		o.Finish()
	}
}

package session

import (
	"context"
	"errors"
	"io"
)

// ErrGivenUp is returned when an upload ends before the file is complete.
var ErrGivenUp = errors.New("the upload was abandoned")

// Arrival reads an upload while it is still arriving, so that little work remains at
// its end. The bytes are unverified: only Delivery.Wait confirms that the file is
// complete and is the announced one.
type Arrival struct {
	ctx   context.Context //nolint:containedctx // Read has no context parameter
	store *uploadStore
	u     *Upload
	at    int64
}

// Follow returns a reader for the delivery's file while it is still being uploaded. It
// picks the first upload that the peer starts after announcing the delivery, which is
// normally the right one. To be sure, compare Arrival.Path with the path of the Upload
// that Wait returns. Stop reading before you close that Upload.
//
// Follow fails if ctx ends, or if the delivery ends before an upload starts.
func (d *Delivery) Follow(ctx context.Context) (*Arrival, error) {
	st := &d.session.uploads
	for {
		st.mu.Lock()
		u, news := st.afterLocked(d.begun), st.news.Next()
		st.mu.Unlock()
		if u != nil {
			return &Arrival{ctx: ctx, store: st, u: u}, nil
		}
		select {
		case <-news:
		case <-d.settled:
			return nil, ErrGivenUp
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// Path returns the file's path, relative to the installation directory.
func (a *Arrival) Path() string { return a.u.path }

// Read blocks until more bytes arrive. It returns io.EOF when the file is complete and
// its digest matches.
func (a *Arrival) Read(p []byte) (int, error) {
	for {
		a.store.mu.Lock()
		size, complete, dropped, news := a.u.size, a.u.complete, a.u.dropped, a.store.news.Next()
		a.store.mu.Unlock()
		switch {
		case dropped:
			return 0, ErrGivenUp
		case a.ctx.Err() != nil:
			return 0, a.ctx.Err()
		case a.at < size:
			n, err := a.u.file.ReadAt(p[:min(int64(len(p)), size-a.at)], a.at)
			a.at += int64(n)
			return n, err
		case complete:
			return 0, io.EOF
		}
		select {
		case <-news:
		case <-a.ctx.Done():
		}
	}
}

// afterLocked returns the oldest open upload whose sequence number is above begun, or nil
// if there is none.
func (st *uploadStore) afterLocked(begun uint64) *Upload {
	var first *Upload
	for _, u := range st.files {
		if u.number > begun && (first == nil || u.number < first.number) {
			first = u
		}
	}
	return first
}

func (st *uploadStore) count() uint64 {
	st.mu.Lock()
	defer st.mu.Unlock()
	return st.begun
}

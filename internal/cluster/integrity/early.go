package integrity

import (
	"context"
	"errors"

	"testudo/internal/cluster/session"
	"testudo/internal/files/filetree"
	"testudo/internal/files/manifest"
)

// earlyStage unpacks a package while it is still arriving. Its files are applied only
// after the session confirms that this same package is complete. Its errors are not
// reported: the worker then unpacks the complete package again, which reports any
// lasting error.
type earlyStage struct {
	cancel context.CancelFunc
	began  chan struct{} // closed when path is set
	done   chan struct{} // closed when unpacking has ended

	path string // path of the upload being unpacked, or "" if there is none

	// set before done is closed
	stage *filetree.Stage
	diff  manifest.Difference
	err   error
}

var errOtherPackage = errors.New("the package is not the upload that was being unpacked")

// unpackEarly starts unpacking the peer's next upload. The caller must call discard on
// the result.
func (c *workerSession) unpackEarly(ctx context.Context, d *session.Delivery) *earlyStage {
	ctx, cancel := context.WithCancel(ctx)
	e := &earlyStage{cancel: cancel, began: make(chan struct{}), done: make(chan struct{})}
	go func() { // discard waits for this goroutine
		defer close(e.done)
		arrival, err := d.Follow(ctx)
		if err == nil {
			e.path = arrival.Path()
		}
		close(e.began)
		if err != nil {
			e.err = err
			return
		}
		e.stage, e.diff, e.err = c.stage(ctx, e.path, arrival)
	}()
	return e
}

// take returns the stage if it belongs to the package at path; the caller must then
// close it. The upload must already be complete.
func (e *earlyStage) take(path string) (*filetree.Stage, manifest.Difference, error) {
	<-e.began
	if e.path != "" && e.path != path {
		e.discard()
		return nil, manifest.Difference{}, errOtherPackage
	}
	<-e.done // returns at once if there is no upload
	if e.err != nil {
		return nil, manifest.Difference{}, e.err
	}
	stage := e.stage
	e.stage = nil
	return stage, e.diff, nil
}

// discard stops unpacking and removes the stage, unless take has returned it.
func (e *earlyStage) discard() {
	e.cancel()
	<-e.done
	if e.stage != nil {
		_ = e.stage.Close() // leftovers are removed at the next start
		e.stage = nil
	}
}

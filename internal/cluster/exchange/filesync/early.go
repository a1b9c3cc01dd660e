package filesync

import (
	"context"
	"errors"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/files/filetree"
	"testudo/internal/files/manifest"
)

// earlyStage unpacks a package of files from the master while it is still arriving, to
// save time. The files are installed only after the session confirms that the package
// has arrived completely. Errors during early unpacking are not reported. Instead the
// worker unpacks the complete package again, and reports the error if it recurs.
type earlyStage struct {
	cancel context.CancelFunc
	began  chan struct{} // closed when path is set
	done   chan struct{} // closed when unpacking has ended

	path string // path of the upload being unpacked, or "" if there is none

	// The result of unpacking; set before done is closed.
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

// take waits for unpacking to end and returns the unpacked files; the caller must close
// the Stage. It returns errOtherPackage if they came from an upload other than the one
// at path. Call it only after the upload is complete.
func (e *earlyStage) take(path string) (*filetree.Stage, manifest.Difference, error) {
	<-e.began
	if e.path != "" && e.path != path {
		e.discard()
		return nil, manifest.Difference{}, errOtherPackage
	}
	<-e.done // doesn't block if no upload ever began
	if e.err != nil {
		return nil, manifest.Difference{}, e.err
	}
	stage := e.stage
	e.stage = nil
	return stage, e.diff, nil
}

// discard stops unpacking and deletes the unpacked files, unless take has returned
// them.
func (e *earlyStage) discard() {
	e.cancel()
	<-e.done
	if e.stage != nil {
		_ = e.stage.Close() // leftovers are removed at the next start
		e.stage = nil
	}
}

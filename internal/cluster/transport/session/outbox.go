package session

import (
	"context"

	"golang.org/x/sync/semaphore"
)

// lane is one queue of unsent frames.
type lane struct {
	frames chan []byte
	budget *semaphore.Weighted // limits the queued bytes; nil for control frames, which are small
}

// outbox holds the unsent frames of a session, in three queues. Control frames are
// always sent first. Replies and requests have separate size limits. A request is sent
// after the replies that were queued when it reached the head of its queue. Later
// replies wait for it, so a steady stream of replies can't starve requests.
type outbox struct {
	control, replies, requests lane

	// Only the writer goroutine uses the following fields.
	request      []byte // the next request, taken from its lane
	repliesAhead int    // number of replies still to send before that request
}

func newOutbox(l Limits) outbox {
	return outbox{
		control:  lane{frames: make(chan []byte, l.Requests)},
		replies:  lane{make(chan []byte, l.Requests), semaphore.NewWeighted(l.QueueBytes)},
		requests: lane{make(chan []byte, l.Requests), semaphore.NewWeighted(l.QueueBytes)},
	}
}

// poll returns the next frame and its lane, or nil if no frame waits.
func (o *outbox) poll() ([]byte, *lane) {
	if o.request == nil && len(o.requests.frames) > 0 {
		o.hold(<-o.requests.frames)
	}
	switch {
	case len(o.control.frames) > 0:
		return <-o.control.frames, &o.control
	case o.request != nil && o.repliesAhead == 0:
		buf := o.request
		o.request = nil
		return buf, &o.requests
	case len(o.replies.frames) > 0:
		o.repliesAhead--
		return <-o.replies.frames, &o.replies
	}
	return nil, nil
}

// next is like poll, but waits for a frame. It returns nil when ctx ends.
func (o *outbox) next(ctx context.Context) ([]byte, *lane) {
	if buf, from := o.poll(); buf != nil {
		return buf, from
	}
	select {
	case buf := <-o.control.frames:
		return buf, &o.control
	case buf := <-o.replies.frames:
		return buf, &o.replies
	case buf := <-o.requests.frames:
		o.hold(buf)
		return o.poll()
	case <-ctx.Done():
		return nil, nil
	}
}

// hold schedules a request behind the replies that are queued at this moment.
func (o *outbox) hold(request []byte) { o.request, o.repliesAhead = request, len(o.replies.frames) }

package logging

import (
	"bytes"
	"sync"
	"time"

	"testudo/internal/platform/wakeup"
)

const (
	// writePatience is how long a caller waits for its line to be written.
	writePatience = 2 * time.Second
	// maxQueued limits the bytes of the lines that wait for an output.
	maxQueued = 1 << 20
)

// queue passes lines to an output that may hang. A caller normally waits until its line is written,
// so that a crash loses none. After a caller has timed out, no caller waits until the queue has drained.
type queue struct {
	write   func(line []byte) error
	dropped func(lines int) // is called when the output has caught up; may be nil

	mu       sync.Mutex
	lines    []*queuedLine
	size     int
	isBehind bool          // a caller has timed out, and the queue hasn't drained since
	lost     int           // lines that were dropped because the queue was full
	flushed  chan struct{} // closed when flush returns; nil while it doesn't run
}

type queuedLine struct {
	text    []byte
	err     error
	written chan struct{}
}

// add queues a line. It reports whether the line was written in time, and if so returns the write's error.
func (q *queue) add(text []byte) (isWritten bool, err error) {
	line, mayWait := q.push(text)
	if !mayWait {
		return false, nil
	}
	timer := time.NewTimer(writePatience)
	defer timer.Stop()
	select {
	case <-line.written:
		return true, line.err
	case <-timer.C:
	}

	q.mu.Lock()
	defer q.mu.Unlock()
	if wakeup.IsClosed(line.written) {
		return true, line.err
	}
	q.isBehind = true
	return false, nil
}

func (q *queue) push(text []byte) (line *queuedLine, mayWait bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.isBehind && q.size+len(text) > maxQueued {
		q.lost++
		return nil, false
	}
	line = &queuedLine{text: bytes.Clone(text), written: make(chan struct{})}
	q.lines = append(q.lines, line)
	q.size += len(text)
	if q.flushed == nil {
		q.flushed = make(chan struct{})
		go q.flush(q.flushed)
	}
	return line, !q.isBehind
}

// flush writes lines until the queue is empty.
func (q *queue) flush(flushed chan<- struct{}) {
	defer close(flushed)
	for {
		line, lost := q.pop()
		switch {
		case line != nil:
			line.err = q.write(line.text)
			close(line.written)
		case lost == 0:
			return
		case q.dropped != nil:
			q.dropped(lost)
		}
	}
}

// pop returns the oldest line, or else the number of dropped lines. With neither, flush must return.
func (q *queue) pop() (line *queuedLine, lost int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	switch {
	case len(q.lines) > 0:
		line = q.lines[0]
		q.lines[0] = nil
		q.lines = q.lines[1:]
		q.size -= len(line.text)
	case q.lost > 0:
		lost, q.lost = q.lost, 0
	default:
		q.isBehind = false
		q.flushed = nil
	}
	return line, lost
}

// wait returns when the queued lines are written.
func (q *queue) wait() {
	q.mu.Lock()
	flushed := q.flushed
	q.mu.Unlock()
	if flushed != nil {
		<-flushed
	}
}

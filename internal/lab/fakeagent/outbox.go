package fakeagent

import (
	"encoding/binary"
	"sync"
)

// outbox queues outgoing messages; control messages go before events. Any goroutine may
// add messages, and a single sending goroutine removes them.
type outbox struct {
	mu        sync.Mutex
	link      *link // nil while disconnected
	sending   bool  // the sending goroutine is running; stays set if it exits because the connection ends
	closeMode closeMode
	control   [][]byte // queued control messages; dropped when the connection ends
	incoming  []byte   // queued events, as length-prefixed records
	waiting   int      // number of unsent events
	limit     int      // maximum number of unsent events

	// The fields below are owned by the sending goroutine.
	outgoing []byte // events being sent; swapped with the incoming buffer when all are sent
	done     int    // number of bytes at the start of outgoing that have been sent
}

// closeMode says how the agent ends a connection.
type closeMode int

const (
	keepOpen  closeMode = iota
	reconnect           // close now and keep the events for the next connection
	restart             // like reconnect, but also simulate a restart of the agent
	shutdown            // close after sending all events
)

const (
	// lengthSize is the size of a record's length prefix.
	lengthSize = 4
	// sealedMark is a flag bit in a record's length prefix. It marks an event that is
	// already encrypted.
	sealedMark = 1 << 31
	// maxControl limits the number of queued control messages.
	maxControl = 1024
	// maxWaiting limits the total size of queued events, in bytes.
	maxWaiting = 16 << 20
)

// add appends an event. It returns false if the buffer is full.
func (o *outbox) add(event []byte, mark uint32) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.waiting >= o.limit || len(o.incoming)+len(event) > maxWaiting {
		return false
	}
	o.waiting++
	o.incoming = binary.LittleEndian.AppendUint32(o.incoming, uint32(len(event))|mark)
	o.incoming = append(o.incoming, event...)
	o.wake()
	return true
}

// addControl queues a control message. It drops the message if there is no connection
// or the queue is full.
func (o *outbox) addControl(message []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.link != nil && len(o.control) < maxControl {
		o.control = append(o.control, message)
		o.wake()
	}
}

// end asks the sending goroutine to close the connection, if there is one.
func (o *outbox) end(how closeMode) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.closeMode = max(o.closeMode, how)
	o.wake()
}

// open starts sending queued messages on l.
func (o *outbox) open(l *link) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.link, o.sending, o.closeMode, o.control = l, false, keepOpen, nil
	o.wake()
}

// connection returns the open connection, or nil.
func (o *outbox) connection() *link {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.link
}

// close stops sending and returns the closeMode that the agent requested, if any.
func (o *outbox) close() closeMode {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.link = nil
	return o.closeMode
}

// wake starts the sending goroutine unless it is running. The caller holds mu.
func (o *outbox) wake() {
	if o.link != nil && !o.sending {
		o.sending = true
		o.link.tasks.Go(o.link.send)
	}
}

// work is the next task of the sending goroutine. Only one field is set.
type work struct {
	control   []byte
	events    []byte    // all queued events, as length-prefixed records
	closeMode closeMode // if set, close the connection in this way
}

// next returns the next task of the sending goroutine. If ok is false, there is none
// and the goroutine must exit.
func (o *outbox) next(l *link) (w work, ok bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.done == len(o.outgoing) {
		o.outgoing, o.incoming, o.done = o.incoming, o.outgoing[:0], 0
		if o.waiting == 0 {
			o.outgoing, o.incoming = nil, nil // free an idle agent's buffers
		}
	}
	switch {
	case o.link != l:
	case o.closeMode == reconnect || o.closeMode == restart:
		return work{closeMode: o.closeMode}, true
	case len(o.control) > 0:
		w.control, o.control = o.control[0], o.control[1:]
		return w, true
	case len(o.outgoing) > 0:
		return work{events: o.outgoing[o.done:]}, true
	case o.closeMode == shutdown:
		return work{closeMode: o.closeMode}, true
	}
	o.sending = false
	return w, false
}

// markSent removes count events, whose records total size bytes, from the queue.
func (o *outbox) markSent(count, size int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.done += size
	o.waiting -= count
}

// record splits records into the first event and the rest.
func record(records []byte) (event []byte, sealed bool, rest []byte) {
	length := binary.LittleEndian.Uint32(records)
	end := lengthSize + int(length&^sealedMark)
	return records[lengthSize:end], length&sealedMark != 0, records[end:]
}

package session

import (
	"cmp"
	"time"

	"testudo/internal/cluster/transport/wire"
)

// Limits bounds the memory, disk space and time that one peer can use. Zero fields get
// the values of DefaultLimits.
type Limits struct {
	HelloTimeout time.Duration // time from accepting the connection to a complete hello
	HelloBytes   int           // size of the hello frame's payload on the wire
	FrameTimeout time.Duration // time to read or write one whole frame

	FrameBytes      int           // size of one frame's payload on the wire
	DividedMessages int           // number of incomplete multi-frame messages
	DividedBytes    int64         // total size of all incomplete multi-frame messages
	DividedAge      time.Duration // time for a multi-frame message to arrive completely

	Uploads     int           // number of uploaded files that are incomplete or not yet processed
	UploadBytes int64         // maximum size of one uploaded file
	UploadAge   time.Duration // idle timeout of an upload

	Strings     int           // number of "strings" (payloads sent in chunks) that are incomplete or not yet processed
	StringBytes int64         // total size that the peer has announced for those payloads
	StringAge   time.Duration // time such a payload may stay incomplete without progress

	QueueBytes int64 // size of each queue: unsent requests, unsent replies, received requests
	// Requests is the maximum number of entries in each queue. We send at most half as
	// many requests before we wait for a reply.
	Requests int

	// TokenAge protects against replays. An encrypted message is refused if its
	// timestamp differs from our clock by more than TokenAge, or if the same message
	// has already arrived within that time. 0 disables both checks.
	TokenAge time.Duration
}

// DefaultLimits returns limits that are far above the needs of the largest Wazuh
// clusters.
func DefaultLimits() Limits {
	return Limits{
		HelloTimeout:    30 * time.Second,
		HelloBytes:      4 << 10,
		FrameTimeout:    time.Minute,
		FrameBytes:      wire.SealedSize(wire.Chunk),
		DividedMessages: 10,
		DividedBytes:    256 << 20,
		DividedAge:      time.Minute,
		Uploads:         8,
		UploadBytes:     2 << 30,
		UploadAge:       10 * time.Minute,
		Strings:         16,
		StringBytes:     256 << 20,
		StringAge:       10 * time.Minute,
		QueueBytes:      32 << 20,
		Requests:        512,
	}
}

func (l Limits) withDefaults() Limits {
	d := DefaultLimits()
	l.HelloTimeout = cmp.Or(l.HelloTimeout, d.HelloTimeout)
	l.HelloBytes = cmp.Or(l.HelloBytes, d.HelloBytes)
	l.FrameTimeout = cmp.Or(l.FrameTimeout, d.FrameTimeout)
	l.FrameBytes = cmp.Or(l.FrameBytes, d.FrameBytes)
	l.DividedMessages = cmp.Or(l.DividedMessages, d.DividedMessages)
	l.DividedBytes = cmp.Or(l.DividedBytes, d.DividedBytes)
	l.DividedAge = cmp.Or(l.DividedAge, d.DividedAge)
	l.Uploads = cmp.Or(l.Uploads, d.Uploads)
	l.UploadBytes = cmp.Or(l.UploadBytes, d.UploadBytes)
	l.UploadAge = cmp.Or(l.UploadAge, d.UploadAge)
	l.Strings = cmp.Or(l.Strings, d.Strings)
	l.StringBytes = cmp.Or(l.StringBytes, d.StringBytes)
	l.StringAge = cmp.Or(l.StringAge, d.StringAge)
	l.QueueBytes = cmp.Or(l.QueueBytes, d.QueueBytes)
	l.Requests = cmp.Or(l.Requests, d.Requests)
	return l
}

func (l Limits) hello() wire.Limits {
	return wire.Limits{FrameBytes: l.HelloBytes, DividedMessages: 0, DividedBytes: 0, DividedAge: l.HelloTimeout}
}

func (l Limits) established() wire.Limits {
	return wire.Limits{
		FrameBytes:      l.FrameBytes,
		DividedMessages: l.DividedMessages,
		DividedBytes:    l.DividedBytes,
		DividedAge:      l.DividedAge,
	}
}

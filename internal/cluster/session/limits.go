package session

import (
	"cmp"
	"time"

	"testudo/internal/cluster/wire"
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
	UploadBytes int64         // size of one uploaded file
	UploadAge   time.Duration // time an upload may stay without progress

	Strings     int           // number of long strings that are incomplete or not yet processed
	StringBytes int64         // total announced size of these strings
	StringAge   time.Duration // time a string may stay without progress

	QueueBytes int64 // size of each queue: unsent requests, unsent replies, received requests
	Requests   int   // number of queued received requests; half that limits our unanswered ones

	TokenAge time.Duration // largest clock difference in a Fernet timestamp, and the window of replay detection; 0 disables both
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

package managerapi

import (
	"context"
	"log/slog"
	"time"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/droppedinput"
	"testudo/internal/platform/unixsock"
)

// Spool stores the events of the embedded analysis; see spool.Spool.
type Spool interface {
	Pace(ctx context.Context, message []byte) error
	Add(ctx context.Context, message []byte) error
	SyncAfter(add func() error) error
}

type eventsArgs struct {
	Events []string `json:"events" required:"true"`
}

// sendEvents implements send_event_to_analysisd. All events share one deadline, so a
// stalled analysis delays the request by at most Config.SocketTimeout. The sync of the spool has no deadline.
func (a *API) sendEvents(ctx context.Context, c *dapi.Call, args eventsArgs) (result.Result, error) {
	if !c.Permissions.Allows(eventIngest, noResource+":*") {
		return nil, rbac.Denied(noResource)
	}
	if a.cfg.Spool == nil {
		return a.sendToSocket(ctx, c, args.Events)
	}
	ctx, cancel := context.WithTimeout(ctx, a.cfg.SocketTimeout)
	defer cancel()
	spool := a.cfg.Spool()
	store := func(message []byte) error {
		if err := spool.Pace(ctx, message); err != nil {
			return err
		}
		return spool.Add(ctx, message)
	}
	var r result.Result
	err := spool.SyncAfter(func() (err error) {
		r, err = a.sendEach(c, args.Events, "the spool", store)
		return err
	})
	if err != nil {
		a.noteUnsent(c, dropEventUnsent)
		return nil, errcode.Wrap(errcode.SocketIO, "the events can't be written to disk", err)
	}
	return r, nil
}

// sendToSocket passes events to wazuh-analysisd, which acknowledges nothing.
func (a *API) sendToSocket(ctx context.Context, c *dapi.Call, events []string) (result.Result, error) {
	socket := unixsock.OneWayClient{Path: a.path(layout.EventSocket)}
	if err := socket.Connect(); err != nil {
		a.noteUnsent(c, dropEventUnsent)
		return nil, errcode.Wrap(errcode.QueueUnreachable, layout.EventSocket, err)
	}
	defer socket.Close()
	deadline := time.Now().Add(a.cfg.SocketTimeout)
	send := func(message []byte) error { return socket.Send(ctx, message, time.Until(deadline)) }
	return a.sendEach(c, events, layout.EventSocket, send)
}

// sendEach passes each event to send. destination names the receiver in errors.
func (a *API) sendEach(c *dapi.Call, events []string, destination string, send func(message []byte) error) (result.Result, error) {
	r := &result.Affected{ // the misspellings are Wazuh's
		AllMsg: "All events were forwarded to analisysd", SomeMsg: "Some events were forwarded to analisysd",
		NoneMsg: "No events were forwarded to analisysd",
	}
	tooLarge := errcode.New(errcode.QueueMessage, "The event is too large to be sent to analysisd (maximum is 65535B)")
	unsent := &errcode.Error{Code: errcode.SocketIO, Class: errcode.ClassBadRequest, Extra: destination + " is full or closed"}
	for _, event := range events {
		if len(eventHeader)+len(event) > maxEventBytes {
			r.Fail(tooLarge, errcode.TextID(event))
			a.noteUnsent(c, dropEventTooLong)
		} else if err := send([]byte(eventHeader + event)); err != nil {
			r.Fail(unsent, errcode.TextID(event))
			a.noteUnsent(c, dropEventUnsent)
		} else if err := r.Add(event); err != nil {
			return nil, err
		}
	}
	return r, nil
}

func (a *API) noteUnsent(c *dapi.Call, reason droppedinput.Reason) {
	a.dropped.Note(slog.LevelWarn, reason, "API user "+c.User, "An event from POST /events didn't reach the analysis; the answer says so.")
}

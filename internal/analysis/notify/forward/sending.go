package forward

import (
	"context"
	"fmt"
	"time"

	"testudo/internal/platform/terminal"
)

// This file keeps a crash from repeating a delivery. Nobody can know whether the delivery that
// was under way has arrived, so the next start skips it, and says so.

// underWay describes a delivery that may have reached the destination.
type underWay struct {
	Alerts int      `json:"alerts"`
	Since  int64    `json:"since"` // time of the first alert, in Unix seconds
	End    position `json:"end"`   // where to resume
}

type markKey struct{}

// MarkSending must be called by Destination.Send, with its context and on its goroutine, right
// before the step that may complete the delivery. A crash before that repeats the delivery, and
// in the mode InOrder a later one doesn't.
func MarkSending(ctx context.Context) {
	if mark, ok := ctx.Value(markKey{}).(func()); ok {
		mark()
	}
}

// sendOnce calls Send for some alerts. end is the position that follows them.
func (f *Forwarder) sendOnce(ctx context.Context, alerts []*Alert, end position) error {
	err := f.d.Send(context.WithValue(ctx, markKey{}, func() {
		if len(alerts) > 0 && f.d.mode() == InOrder {
			f.state.UnderWay = underWay{len(alerts), alerts[0].Time.Unix(), end}
			f.note()
		}
	}), alerts)
	wasMarked := f.state.UnderWay.Alerts > 0
	f.state.UnderWay = underWay{}
	if wasMarked && err != nil { // after a success, the caller notes the new position
		f.note()
	}
	return err
}

// skipUnderWay gives up the delivery that a crash has interrupted, if any.
func (f *Forwarder) skipUnderWay() {
	if u := f.state.UnderWay; u.Alerts > 0 {
		f.state.position = u.End
		f.state.UnderWay = underWay{}
		f.lose(&f.status.Failed, loss{Undated: u.Alerts}, "The node crashed during a delivery; it isn't repeated, because it may have arrived.",
			fmt.Sprintf("a crash during the delivery of %s from %s on, which may have arrived",
				terminal.Plural(u.Alerts, "alert"), time.Unix(u.Since, 0).Format(time.DateTime)))
	}
}

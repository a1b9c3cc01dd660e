package chunks

import (
	"errors"
	"testing"
	"time"
)

// If the peer never reports the result of an upload, Forget drops that upload. The next
// result is then paired with the next upload, not with the unanswered one.
func TestOutbox_ForgetDropsUnansweredStrings(t *testing.T) {
	var box Outbox
	send := func() *Sent {
		sent := &Sent{done: make(chan struct{})}
		box.sent = append(box.sent, sent)
		return sent
	}
	lost := send()
	box.Forget()
	next := send()
	if _, err := box.HandleDone(t.Context(), nil, []byte(`{"updated_chunks": 7, "error_messages": [], "time_spent": 0}`)); err != nil {
		t.Fatal(err)
	}
	if r, err := next.Wait(t.Context(), time.Minute); err != nil || r.Chunks != 7 {
		t.Errorf("the next string: %+v, %v", r, err)
	}
	if _, err := lost.Wait(t.Context(), time.Minute); !errors.Is(err, ErrNoResult) {
		t.Errorf("the lost string: %v", err)
	}
}

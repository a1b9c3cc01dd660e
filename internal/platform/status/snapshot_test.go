package status

import (
	"testing"

	"testudo/internal/testkit/stall"
)

func TestMarshalJSON_NamesWhatIsStuckBehindTheDisk(t *testing.T) {
	r := NewRegistry("test")
	r.UseWatch(stall.Watch(t))
	Publish(r, "spool", func() int {
		<-t.Context().Done()
		return 1
	})
	if text, err := r.MarshalJSON(); string(text) != `{"stuck":["spool"]}` {
		t.Errorf("got %s, %v", text, err)
	}
}

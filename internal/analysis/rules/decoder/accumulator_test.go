package decoder

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/event"
)

func TestAccumulator(t *testing.T) {
	long := strings.Repeat("d", maxAccumulatedValue+1)
	tests := []struct {
		name          string
		after         time.Duration
		first, second map[event.Field]string
		want          string
	}{
		{"fills what is missing", time.Minute, map[event.Field]string{event.SrcIP: "1.1.1.1", event.DstUser: "bob"}, map[event.Field]string{event.DstUser: "al"}, "srcip=1.1.1.1 dstuser=al id=7"},
		{"fills what is empty", time.Minute, map[event.Field]string{event.SrcIP: "1.1.1.1"}, map[event.Field]string{event.SrcIP: ""}, "srcip=1.1.1.1 id=7"},
		{"leaves the url alone", time.Minute, map[event.Field]string{event.URL: "/x"}, nil, "id=7"},
		{"forgets long values", time.Minute, map[event.Field]string{event.Data: long}, nil, "id=7"},
		{"keeps for two minutes", accumulateFor, map[event.Field]string{event.Data: "x"}, nil, "id=7 data=x"},
		{"expires after two minutes", accumulateFor + 1, map[event.Field]string{event.Data: "x"}, nil, "id=7"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			a := NewAccumulator(10)
			now := time.Unix(1_800_000_000, 0)
			a.Complete(withFields("h", "7", now, test.first))
			e := withFields("h", "7", now.Add(test.after), test.second)
			a.Complete(e)
			if got := fields(e); got != test.want {
				t.Errorf("got %s, want %s", got, test.want)
			}
		})
	}
}

func withFields(host, id string, received time.Time, values map[event.Field]string) *event.Event {
	e := &event.Event{Hostname: host, Received: received, Decoder: &event.Decoder{Name: "d", Accumulate: true}}
	e.Static.Set(event.ID, id)
	for field, value := range values {
		e.Static.Set(field, value)
	}
	return e
}

func TestAccumulator_Bounded(t *testing.T) {
	a := NewAccumulator(10)
	now := time.Unix(1_800_000_000, 0)
	for i := range 100 {
		a.Complete(withFields("h", "kept", now, map[event.Field]string{event.Data: "x"}))
		a.Complete(withFields("h", fmt.Sprint(i), now, nil))
	}
	if len(a.known) != 10 || a.order.Len() != 10 {
		t.Errorf("%d ids are known, want 10", len(a.known))
	}
	a.Complete(withFields("h", strings.Repeat("7", maxAccumulatedKey), now, nil))
	if len(a.known) != 10 {
		t.Error("a long id was remembered")
	}
	e := withFields("h", "kept", now, nil)
	a.Complete(e)
	if fields(e) != "id=kept data=x" {
		t.Errorf("the id used last was forgotten: %s", fields(e))
	}
	a.Complete(withFields("h", "new", now.Add(time.Hour), nil))
	if len(a.known) != 1 {
		t.Errorf("%d ids are known after an hour, want 1", len(a.known))
	}
}

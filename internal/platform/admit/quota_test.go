package admit

import (
	"errors"
	"testing"
)

func TestQuota(t *testing.T) {
	var q Quota[string]
	refused := errors.New("refused")
	var releases []func()
	for i, step := range []struct {
		client     string
		bytes      int64
		verdict    error
		own, total Usage // the usage that Take must pass to its callback
	}{
		{"a", 10, nil, Usage{}, Usage{}},
		{"a", 0, nil, Usage{1, 10}, Usage{1, 10}},
		{"b", 7, refused, Usage{}, Usage{2, 10}},
		{"b", 5, nil, Usage{}, Usage{2, 10}},
		{"c", 1, refused, Usage{}, Usage{3, 15}},
	} {
		release, err := q.Take(step.client, step.bytes, func(own, total Usage) error {
			if own != step.own || total != step.total {
				t.Errorf("step %d: check received %v and %v, want %v and %v", i, own, total, step.own, step.total)
			}
			return step.verdict
		})
		if !errors.Is(err, step.verdict) {
			t.Fatalf("step %d: got %v, want %v", i, err, step.verdict)
		}
		if err == nil {
			releases = append(releases, release)
		}
	}
	for _, release := range releases {
		release()
		release() // must have no effect
	}
	if q.Total() != (Usage{}) || len(q.clients) > 0 {
		t.Errorf("left after all releases: %v, by client %v", q.Total(), q.clients)
	}
}

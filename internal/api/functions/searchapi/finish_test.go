package searchapi

import (
	"context"
	"strings"
	"testing"
)

func TestFinish_ContinuesThroughProgress(t *testing.T) {
	var nows []string
	source := func(_ context.Context, r Request) (*Answer, error) {
		nows = append(nows, r.Now)
		return &Answer{Search: &Search{Now: "T", Done: len(nows) == 3}}, nil
	}
	a, err := Finish(t.Context(), source, &Request{}, func(float64) {})
	if err != nil || !a.Done || strings.Join(nows, ",") != ",T,T" {
		t.Errorf("got %v and the requests %q", err, nows)
	}
}

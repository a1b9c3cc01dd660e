package chunks

import (
	"errors"
	"fmt"
	"testing"
)

func TestFailure(t *testing.T) {
	for _, c := range []struct {
		result Result
		err    error
		want   string
	}{
		{Result{}, errors.New("disk full"), "disk full"},
		{Result{Chunks: 1, Errors: []string{"bad row", "another"}}, nil, "bad row"},
		{Result{Chunks: 1}, nil, "not all chunks were stored"},
		{Result{Chunks: 2}, nil, "<nil>"},
	} {
		if got := fmt.Sprint(Failure(c.result, c.err, 2)); got != c.want {
			t.Errorf("Failure(%+v, %v, 2) = %s, want %s", c.result, c.err, got, c.want)
		}
	}
}

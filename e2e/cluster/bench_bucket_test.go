package cluster

import (
	"strings"
	"testing"
	"time"

	"testudo/internal/lab/bench"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/shortdir"
)

func TestBenchBucket_MeasuresRealNodes(t *testing.T) {
	long.Only(t, "runs a benchmark, which keeps the processors busy")
	r, err := bench.Bucket(t.Context(), bench.BucketOptions{
		Alerts: 200,
		Days:   2,
		Mix:    "sshd:1",
		Time:   100 * time.Millisecond,
		Dir:    shortdir.New(t),
	})
	check.Must(t, err)
	hasPieces := r.Searches[0].Pieces == 2 && r.Searches[1].Pieces >= 100
	if r.Uploads[2].With <= 0 || !hasPieces || !strings.Contains(r.Table(0), "an object a minute") {
		t.Errorf("report: %+v", r)
	}
}

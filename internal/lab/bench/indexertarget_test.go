package bench

import (
	"fmt"
	"testing"

	"testudo/internal/platform/opensearch"
	"testudo/internal/testkit/check"
)

func TestIndexerStub_NoticesRepeatedAlerts(t *testing.T) {
	stub, err := newIndexerTarget(t.Context(), IndexerOptions{Alerts: 2, Backlog: 1})
	check.Must(t, err)
	defer stub.close()
	client := opensearch.New(opensearch.Options{Hosts: []string{stub.url}})
	defer client.Close()
	send := func(id string) (int, error) {
		_, err := client.Bulk(t.Context(), fmt.Appendf(nil, "{\"create\":{}}\n{\"id\":%q}\n", id), 1)
		check.Must(t, err)
		return stub.count(t.Context())
	}
	for want, id := range []string{"1700000000.0", "bench.2", "bench.0"} {
		if got, err := send(id); got != want || err != nil {
			t.Errorf("after %s: got %d, %v, want %d", id, got, err, want)
		}
	}
	if _, err := send("bench.2"); err == nil {
		t.Error("a repeated alert is no error")
	}
}

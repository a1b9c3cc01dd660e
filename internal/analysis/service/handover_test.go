package service

import (
	"testing"

	"testudo/internal/testkit/check"
)

// A node that returns is asked for its agents' data at once, before it has the cluster's rules.
func TestLastLogs_BeforeTheAnalysisRuns(t *testing.T) {
	c := newConfig(newHome(t))
	first, stop := start(t, c)
	check.Must(t, first.SetLastLogs("web", map[int][]byte{533: []byte("port 22")}))
	stop()

	restarted, err := New(c)
	check.Must(t, err)
	defer restarted.Close()
	logs, err := restarted.LastLogs("web")
	if err != nil || string(logs[533]) != "port 22" {
		t.Errorf("got the logs %v and the error %v, want the stored log", logs, err)
	}
}

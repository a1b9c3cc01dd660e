package ctl

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"testudo/internal/api/call/localsock"
	"testudo/internal/cluster/exchange/noderestart"
	"testudo/internal/cluster/transport/operator"
)

func TestRollingRestart_WaitsForASlowFollower(t *testing.T) {
	for _, arrives := range []bool{true, false} {
		var mu sync.Mutex
		slow := noderestart.State{Node: "w", Run: "first", Ready: true, Behind: "they haven't arrived yet", Arriving: true}
		home := serveHome(t, localsock.Commands{Operator: operator.Handlers{noderestart.Command.Name: func(_ context.Context, payload []byte) ([]byte, error) {
			mu.Lock()
			defer mu.Unlock()
			answer, err := json.Marshal(noderestart.Report{Nodes: []noderestart.State{{Node: "m", Run: "first", Ready: true}, slow}})
			if strings.Contains(string(payload), `"w"`) {
				slow = noderestart.State{Node: "w", Run: "second", Ready: true}
			} else if arrives && slow.Arriving {
				slow.Behind, slow.Arriving, slow.NeedsRestart = "", false, []string{"log.format"}
			}
			return answer, err
		}}})
		r := RollingRestart{Client: New(home), Timeout: time.Nanosecond, Progress: func(string) {}}
		err := r.Run(t.Context())
		if arrives && (err != nil || !slices.Equal(r.Restarted, []string{"w"})) || !arrives && (err == nil || !strings.Contains(err.Error(), "w hasn't applied")) {
			t.Errorf("the settings arrive: %t; restarted %q, error %v", arrives, r.Restarted, err)
		}
	}
}

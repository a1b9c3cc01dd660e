package ctl

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"testudo/internal/api/call/localsock"
	"testudo/internal/cluster/exchange/noderestart"
	"testudo/internal/cluster/transport/operator"
)

// restartingMaster is the master m, whose workers return step by step after its restart.
type restartingMaster struct {
	mu      sync.Mutex
	run     string
	workers []noderestart.State
	later   [][]noderestart.State // the workers of each report after the restart; the last ones stay
}

func (m *restartingMaster) handle(_ context.Context, r noderestart.Request) (noderestart.Report, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if r.Restart == "m" {
		m.run = "second"
	} else if m.run == "second" && len(m.later) > 0 {
		m.workers, m.later = m.later[0], m.later[1:]
	}
	own := noderestart.State{Node: "m", Run: m.run, Ready: true}
	return noderestart.Report{Nodes: append([]noderestart.State{own}, m.workers...)}, nil
}

func (m *restartingMaster) serve(t *testing.T) *Client {
	m.run = "first"
	handlers := operator.Handlers{noderestart.Command.Name: operator.Handle(noderestart.Command, m.handle)}
	return New(serveHome(t, localsock.Commands{Operator: handlers}))
}

func TestRestartOfMaster_WaitsForItsWorkers(t *testing.T) {
	ready := noderestart.State{Node: "w", Run: "first", Ready: true}
	starting := noderestart.State{Node: "w", Run: "first"}
	wazuh := noderestart.State{Node: "z", Unsupported: "it runs Wazuh"}
	frozen := noderestart.State{Node: "f", Unknown: "timeout"}
	restarts := map[string]func(*testing.T, *Client) error{
		"rollout": func(t *testing.T, c *Client) error {
			r := RollingRestart{Client: c, Names: []string{"m"}, Timeout: time.Minute, Progress: func(string) {}}
			return r.Run(t.Context())
		},
		"interrupt": func(t *testing.T, c *Client) error {
			return c.Interrupt(t.Context(), ReconnectTime, func(line string) { t.Error(line) }, func() error {
				_, err := c.Restart(t.Context(), noderestart.Request{Restart: "m"})
				return err
			})
		},
	}
	for name, restart := range restarts {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := &restartingMaster{
				workers: []noderestart.State{frozen, ready, wazuh},
				later:   [][]noderestart.State{nil, nil, {ready}, {starting, wazuh}, {ready, wazuh}},
			}
			if err := restart(t, m.serve(t)); err != nil {
				t.Fatal(err)
			}
			m.mu.Lock()
			defer m.mu.Unlock()
			if len(m.later) > 0 {
				t.Errorf("the restart has ended with the workers %+v", m.workers)
			}
		})
	}
}

func TestRollingRestart_NamesAWorkerThatStaysAway(t *testing.T) {
	m := &restartingMaster{workers: []noderestart.State{{Node: "w", Run: "first", Ready: true}}, later: [][]noderestart.State{nil}}
	r := RollingRestart{Client: m.serve(t), Names: []string{"m"}, Timeout: time.Nanosecond, Progress: func(string) {}}
	err := r.Run(t.Context())
	if err == nil || !strings.Contains(err.Error(), "w isn't connected") {
		t.Errorf("error %v, want one that names w", err)
	}
}

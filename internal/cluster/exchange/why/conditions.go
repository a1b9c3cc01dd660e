package why

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"time"

	"testudo/internal/cluster/exchange/rollcall"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// For each Command, the master asks the workers concerned for their conditions.
var protocol = rollcall.Protocol{Feature: "conditions", Command: Command.Name, NodeCommand: "t_health"}

const (
	// conditionsTime is how long the master waits for them. It is short, because commands such as
	// 'ctl nodes' ask in passing.
	conditionsTime = time.Second
	// maxConditions limits the conditions of one worker in the master's report.
	maxConditions = 10
)

// workerConditions is a worker's reply to protocol.NodeCommand.
type workerConditions struct {
	Worst status.Conditions `json:"conditions"`
	Total int               `json:"total"`
}

func (w *Worker) conditions([]byte) ([]byte, error) {
	all := w.cfg.Health.All()
	return json.Marshal(workerConditions{all[:min(len(all), maxConditions)], len(all)})
}

// addWorkersConditions adds each connected worker's conditions to the report on it. It skips the
// worker that asks, which adds its own report.
func (m *Master) addWorkersConditions(ctx context.Context, reports []Report, asker string) {
	ctx, cancel := context.WithTimeout(ctx, conditionsTime)
	defer cancel()
	sessions := m.calls.Workers()
	var asking sync.WaitGroup
	for i := range reports {
		r := &reports[i]
		s := sessions[r.Node]
		if s == nil || !s.PeerIsTestudo() || r.Node == asker || r.State != Well && r.State != Behind {
			continue
		}
		asking.Go(func() {
			var c workerConditions
			const remedy = "Run 'testudo doctor' on that node."
			if unsupported, unknown := protocol.Ask(ctx, s, nil, &c); unsupported+unknown != "" {
				r.Silent = unknown != ""
				r.add(Finding{Severity: Note, Text: fmt.Sprintf("It hasn't reported its own problems: %s.", unsupported+unknown), Remedy: remedy})
				return
			}
			c.Worst = c.Worst[:min(len(c.Worst), maxConditions)]
			r.addConditions(c.Worst, "On "+logging.Quote(r.Node))
			if c.Total > len(c.Worst) {
				r.add(Finding{Severity: Note, Text: fmt.Sprintf("It has %d conditions in all.", c.Total), Remedy: remedy})
			}
			*r = r.summarisedAsConnected()
		})
	}
	asking.Wait()
}

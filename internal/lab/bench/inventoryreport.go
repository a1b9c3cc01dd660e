package bench

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"testudo/internal/lab/agentmodel"
	"testudo/internal/lab/localcluster"
	"testudo/internal/platform/terminal"
)

// sampleEvery is the interval at which Inventory reads the node's metrics.
const sampleEvery = 200 * time.Millisecond

// InventoryReport is the result of Inventory.
type InventoryReport struct {
	Machine   Machine `json:"machine"`
	Agents    int     `json:"agents"`
	Seconds   float64 `json:"seconds"`    // from the first check until all rows are committed
	PerSecond float64 `json:"per_second"` // rows per second
	CPU       float64 `json:"cpu_us"`     // the node's CPU time per row
	PeakRSS   int64   `json:"peak_rss"`

	// Peak values of the node's metrics during the run.
	MaxWaiting     int   `json:"max_waiting"`      // events that waited for the analysis
	MaxQueuedBytes int64 `json:"max_queued_bytes"` // size of the database commands that waited for a commit

	Sent       int `json:"sent"`       // messages that the agents sent
	Lost       int `json:"lost"`       // sent messages that the analysis didn't finish
	Dropped    int `json:"dropped"`    // events, replies and commands that the node counts as lost or refused
	Reconnects int `json:"reconnects"` // number of times that agents reconnected
	Unmatched  int `json:"unmatched"`  // tables whose second check didn't match

	agentmodel.Comparison
}

// sample updates the report from the node's metrics. It asks again after a timeout,
// which an overloaded machine can cause.
func (r *InventoryReport) sample(ctx context.Context, node *localcluster.Node) error {
	page, err := node.Get(ctx, "/metrics")
	for began := time.Now(); errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil && time.Since(began) < eventSettle; {
		page, err = node.Get(ctx, "/metrics")
	}
	if err != nil {
		return err
	}
	sums := map[string]float64{} // each metric, summed over its labels
	for line := range strings.Lines(string(page)) {
		line, isSample := strings.CutPrefix(strings.TrimSpace(line), "testudo_")
		if value, err := strconv.ParseFloat(line[strings.LastIndexByte(line, ' ')+1:], 64); isSample && err == nil {
			sums[line[:strings.IndexAny(line, "{ ")]] += value
		}
	}
	r.MaxWaiting = max(r.MaxWaiting, int(sums["events_waiting"]))
	r.MaxQueuedBytes = max(r.MaxQueuedBytes, int64(sums["agent_data_queued_bytes"]))
	r.Dropped = int(sums["agent_events_lost_total"] + sums["analysis_messages_lost_total"] + sums["agent_messages_unsent_total"] +
		sums["agent_data_lost_total"] + sums["agent_data_refused_total"])
	return nil
}

// OK reports whether nothing was lost and all tables were right.
func (r *InventoryReport) OK() bool { return r.Lost+r.Dropped+r.Unmatched+r.Wrong == 0 }

// Table formats the report as text.
func (r *InventoryReport) Table(width int) string {
	return terminal.Table(tableColumns(1, fmt.Sprintf("inventories of %d agents", r.Agents), ""), [][]string{
		{"time until all rows are committed", fmt.Sprintf("%.1fs", r.Seconds)},
		{"rows a second", fmt.Sprintf("%.0f", r.PerSecond)},
		{"CPU a row", fmt.Sprintf("%.1fus", r.CPU)},
		{"peak memory", terminal.Size(r.PeakRSS)},
		{"most events waiting for the analysis", fmt.Sprint(r.MaxWaiting)},
		{"most memory for uncommitted commands", terminal.Size(r.MaxQueuedBytes)},
		{"messages sent", fmt.Sprint(r.Sent)},
		{"messages lost", fmt.Sprint(r.Lost)},
		{"dropped, as the node counts", fmt.Sprint(r.Dropped)},
		{"agents' reconnections", fmt.Sprint(r.Reconnects)},
		{"tables whose second check failed", fmt.Sprint(r.Unmatched)},
		{"rows in the databases", fmt.Sprint(r.Rows)},
		{"wrong rows", fmt.Sprint(r.Wrong)},
	}, width)
}

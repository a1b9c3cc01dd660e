package demo

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"testudo/api/client"
	"testudo/internal/api/functions/posture"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/week"
)

const (
	// seed selects the demo's week.
	seed = 1
	// routineInterval is the pause between the hosts' routine events while the demo keeps running.
	routineInterval = time.Minute
)

// Week describes the made-up week.
type Week struct {
	Hosts    int    `json:"hosts"`
	Alerts   int    `json:"alerts"`
	Intruder string `json:"intruder"` // the address from which the break-in came
}

// raiseWeek returns the week's alerts for each node, by name.
func (s *show) raiseWeek(ctx context.Context) (map[string]*week.Share, error) {
	homes := make([]week.Home, s.o.Workers+1)
	for i := range homes {
		homes[i] = week.Home{Cluster: clusterName, Node: fmt.Sprint("node", i+1)}
	}
	shares, err := s.week.Raise(ctx, homes...)
	if err != nil {
		return nil, err
	}
	s.result.Week = &Week{Hosts: len(s.week.Hosts), Intruder: s.week.BreakIn.Address}
	byNode := map[string]*week.Share{}
	for i, share := range shares {
		byNode[homes[i].Node] = share
		s.result.Week.Alerts += share.Count
	}
	return byNode, nil
}

// saveWeek gives a home its past, unless it has that already.
func (s *show) saveWeek(n *localcluster.Node) error {
	share := s.unsaved[n.Name]
	if share == nil {
		return nil
	}
	delete(s.unsaved, n.Name)
	return share.Save(n.Home)
}

// saveTrends gives the master the overview's figures of the past days. The patch day has fixed
// one exploited CVE, and one host was half blind on each day.
func (s *show) saveTrends(master *localcluster.Node) error {
	days := s.week.Days()
	past := make([]posture.Totals, 0, len(days))
	for _, day := range days[:len(days)-1] {
		exploited := 1
		if day.Before(s.week.PatchDay) {
			exploited++
		}
		past = append(past, posture.Totals{
			Taken:     day.Add(12 * time.Hour),
			Exploited: posture.Reading{Value: exploited},
			Checks:    posture.Reading{Value: s.week.FailedChecks()},
			Sight:     posture.Reading{Value: 1},
		})
	}
	records, err := posture.Encode(past...)
	if err != nil {
		return err
	}
	text, err := posture.Table.Encode(records)
	if err != nil {
		return err
	}
	path := filepath.Join(master.Home, posture.Table.Path())
	if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
		return err
	}
	return os.WriteFile(path, text, 0o640)
}

// prepareMaster gives the first master its past, before it runs to invite the others.
func (s *show) prepareMaster(master *localcluster.Node) error {
	if err := s.saveWeek(master); err != nil {
		return err
	}
	return s.saveTrends(master)
}

// sendRoutine makes each running agent send what an idle host does from time to time. That gives
// an agent's new node its inventory and its policy's results.
func (s *show) sendRoutine() {
	for _, a := range s.agents {
		a.line.KeepAlive()
		a.model.Synchronise()
		a.offer(a.host.PolicyScan(time.Now()))
		a.offer(s.week.Routine(a.host, time.Now()))
	}
}

func (a *liveAgent) offer(messages [][]byte) {
	for _, message := range messages {
		a.line.Offer(message)
	}
}

// showBreakIn finds the week's break-in with a search, and prints its alert.
func (s *show) showBreakIn(ctx context.Context, api *client.Client) error {
	b := s.week.BreakIn
	answer, err := api.ListAlerts(ctx, &client.ListAlertsParams{Query: "level:>=12 srcip:" + b.Address, Since: wholeWeek})
	if err != nil {
		return err
	}
	if len(answer.Data.Items) != 1 {
		return fmt.Errorf("the search finds %d alerts about the break-in, not one", len(answer.Data.Items))
	}
	found := answer.Data.Items[0]
	s.say("On %s night somebody got in as %s on %s, and moved on to %s:", b.Start.AddDate(0, 0, -1).Weekday(), b.Account, b.First.Name, b.Second.Name)
	s.say("ALERT at %s, level %d, rule %d: %s", found.Node, found.Level, found.RuleID, found.Description)
	return nil
}

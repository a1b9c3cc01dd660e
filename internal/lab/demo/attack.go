package demo

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"testudo/api/client"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/poll"
)

// Alert describes the brute-force alert that the demo raised.
type Alert struct {
	Node        string  `json:"node"`
	Rule        string  `json:"rule"`
	Level       int     `json:"level"`
	Description string  `json:"description"`
	After       float64 `json:"after_ms"` // time from sending the events until the last alert was in alerts.json
}

const (
	attacker = "203.0.113.7"
	guesses  = 8 // the number of failures that triggers rule 5763
)

// attack makes the victim's agent report an SSH brute-force attack.
func (s *show) attack(ctx context.Context) error {
	s.out.Linef("\n3. An attack becomes an alert")
	s.say("Someone guesses root's password on %s. Its agent sends %d lines like this:", s.victim.host.Name, guesses)
	after, err := s.sendLogins(ctx, guesses)
	if err != nil {
		return err
	}
	s.say("  %s", s.sent[0])
	alerts, err := s.search(ctx)
	if err != nil {
		return err
	}
	last := alerts[len(alerts)-1]
	s.say("ALERT at %s, level %d, rule %d: %s", last.Node, last.Level, last.RuleID, last.Description)
	s.result.Alert = &Alert{Node: last.Node, Rule: fmt.Sprint(last.RuleID), Level: last.Level, Description: last.Description, After: after}
	s.say("%d events sent, %d alerts written within %.0f ms. They are on %s's disk.", len(s.sent), len(alerts), after, last.Node)
	return nil
}

// sendLogins makes the victim's agent send failed logins.
// It returns how long their node took to write the last alert.
func (s *show) sendLogins(ctx context.Context, count int) (ms float64, err error) {
	alerts, err := poll.OpenTail(filepath.Join(s.victim.node.Load().Home, layout.AlertsJSON))
	if err != nil {
		return 0, err
	}
	defer alerts.Close()
	began, line := time.Now(), ""
	for range count {
		line = fmt.Sprintf("%s %s sshd[4711]: Failed password for root from %s port %d ssh2", began.Format(time.Stamp), s.victim.host.Name, attacker, 51000+len(s.sent))
		s.sent = append(s.sent, line)
		if !s.victim.line.Offer([]byte("1:/var/log/auth.log:" + line)) {
			return 0, errors.New("the agent's buffer is full")
		}
	}
	err = poll.Until(ctx, time.Millisecond, func() (found bool, err error) {
		err = alerts.Drain(func(entry []byte) { found = found || bytes.Contains(entry, []byte(line)) })
		return found, err
	})
	return since(began), err
}

// search asks the cluster for the attacker's alerts, and returns them in the order of their
// events. It fails unless each event has exactly one.
func (s *show) search(ctx context.Context) (alerts []client.Alert, err error) {
	api, err := client.New(s.login(s.fleet.Master()))
	if err != nil {
		return nil, err
	}
	defer api.Close()
	var found client.AlertList
	err = poll.Until(ctx, 20*pollInterval, func() (bool, error) { // a node that has just returned may not answer yet
		answer, err := api.ListAlerts(ctx, &client.ListAlertsParams{Query: "srcip:" + attacker, Limit: 2 * len(s.sent)})
		if err == nil {
			found = answer.Data
		}
		return found.Complete, err
	})
	if err != nil {
		return nil, fmt.Errorf("search the alerts: %w", err)
	}
	for _, line := range s.sent {
		if i := slices.IndexFunc(found.Items, func(a client.Alert) bool { return bytes.Contains(a.Alert, []byte(`"full_log":"`+line+`"`)) }); i >= 0 {
			alerts = append(alerts, found.Items[i])
		}
	}
	if len(alerts) != len(s.sent) || len(found.Items) != len(s.sent) {
		return nil, fmt.Errorf("the search finds %d alerts, for %d of the %d events", len(found.Items), len(alerts), len(s.sent))
	}
	return alerts, nil
}

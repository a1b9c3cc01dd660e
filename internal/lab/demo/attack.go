package demo

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/lab/poll"
	"testudo/internal/lab/stats"
)

// Alert describes the brute-force alert that the demo raised.
type Alert struct {
	Node        string  `json:"node"`
	Rule        string  `json:"rule"`
	Level       int     `json:"level"`
	Description string  `json:"description"`
	After       float64 `json:"after_ms"` // time from sending the event until the alert was in alerts.json
}

const (
	attacker = "203.0.113.7"
	guesses  = 8 // the number of failures that triggers rule 5763
)

// attack makes the enrolled agent report an SSH brute-force attack, and prints the
// alert for each failed login.
func (s *show) attack(ctx context.Context) error {
	workers := s.fleet.Workers()
	node := workers[len(workers)-1]
	s.out.Linef("An attacker guesses root's password over ssh on %s. Its agent sends %d lines like:", enrolName, guesses)
	s.out.Linef("  %s", failedLogin(1))
	alerts, err := poll.OpenTail(filepath.Join(node.Home, layout.AlertsJSON))
	if err != nil {
		return err
	}
	defer alerts.Close()
	for n := 1; n <= guesses; n++ {
		line, began := failedLogin(n), time.Now()
		if !s.live.agent.Offer([]byte("1:/var/log/auth.log:" + line)) {
			return errors.New("the agent's buffer is full")
		}
		alert, err := awaitAlert(ctx, alerts, line)
		if err != nil {
			return fmt.Errorf("%s has no alert: %w", node.Name, err)
		}
		if n < guesses {
			s.out.Linef("  guess %d: rule %s, level %d: %s", n, alert.Rule.ID, alert.Rule.Level, alert.Rule.Description)
			continue
		}
		a := &Alert{Node: node.Name, Rule: alert.Rule.ID, Level: alert.Rule.Level, Description: alert.Rule.Description, After: stats.Milliseconds(time.Since(began))}
		s.result.Alert = a
		s.out.Linef("  ALERT at %s after %.0f ms: rule %s, level %d: %s", a.Node, a.After, a.Rule, a.Level, a.Description)
		s.out.Linef("  agent %s %s, from %s, user %s", alert.Agent.ID, alert.Agent.Name, alert.Data["srcip"], alert.Data["dstuser"])
	}
	return nil
}

// failedLogin returns sshd's log line for the attacker's nth guess.
func failedLogin(n int) string {
	return fmt.Sprintf("%s %s sshd[%d]: Failed password for root from %s port %d ssh2",
		time.Now().Format(time.Stamp), enrolName, 4710+n, attacker, 51120+n)
}

// alert holds the fields of an alerts.json entry that the demo prints.
type alert struct {
	Rule struct {
		ID          string `json:"id"`
		Level       int    `json:"level"`
		Description string `json:"description"`
	} `json:"rule"`
	Agent struct {
		ID   string `json:"id"`
		Name string `json:"name"`
	} `json:"agent"`
	Data    map[string]any `json:"data"`
	FullLog string         `json:"full_log"`
}

// awaitAlert waits until the alert for a log line appears in alerts.
func awaitAlert(ctx context.Context, alerts *poll.Tail, line string) (a alert, err error) {
	err = poll.Until(ctx, pollInterval, func() (bool, error) {
		var invalid error
		err := alerts.Drain(func(entry []byte) {
			if a.FullLog != line && invalid == nil && bytes.Contains(entry, []byte(line)) {
				invalid = json.Unmarshal(entry, &a)
			}
		})
		return a.FullLog == line, errors.Join(err, invalid)
	})
	return a, err
}

package demo

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"path/filepath"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/enrolport"
	"testudo/internal/agents/enrol/keyadmin"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/fleet"
	"testudo/internal/lab/poll"
	"testudo/internal/lab/stats"
	"testudo/internal/platform/screen"
)

// Enrolled describes the agent that got its key from a worker.
type Enrolled struct {
	Agent    string             `json:"agent"`
	Node     string             `json:"node"`        // the worker that the agent asked
	Answered float64            `json:"answered_ms"` // time from the request until the agent had its key
	Known    map[string]float64 `json:"known_ms"`    // time from the request until the key was in each node's client.keys
}

// enrolName is the name of the agent that enrols.
const enrolName = "tortoise-01"

// enrol requests a key from the first worker and measures when it appears on each node.
func (s *show) enrol(ctx context.Context) error {
	asked := s.fleet.Workers()[0]
	s.out.Linef("An agent, %s, asks %s for a key; the master issues it.", enrolName, asked.Name)
	nodes := s.fleet.Nodes()
	seen := make([]sighting, len(nodes))
	began := time.Now()
	watching, end := context.WithCancel(ctx)
	defer end()
	g, watching := errgroup.WithContext(watching)
	for i, n := range nodes {
		g.Go(func() (err error) {
			seen[i], err = awaitKey(watching, n, began)
			return err
		})
	}
	key, err := requestKey(ctx, asked, enrolName)
	answered := time.Since(began)
	if err != nil {
		end()
		_ = g.Wait() // ignore the error: the goroutines were just cancelled
		return err
	}
	if err := g.Wait(); err != nil {
		return err
	}
	e := &Enrolled{Agent: key.Text, Node: asked.Name, Answered: stats.Milliseconds(answered), Known: map[string]float64{}}
	for i, n := range nodes {
		if seen[i].key.Text != key.Text || !seen[i].key.Secret.Equal(key.Secret) {
			return fmt.Errorf("%s has another key for %s", n.Name, enrolName)
		}
		e.Known[n.Name] = stats.Milliseconds(seen[i].after)
	}
	s.result.Enrolled, s.key = e, key
	s.showEnrolled(key, nodes, e)
	return nil
}

// requestKey enrols an agent at a node.
func requestKey(ctx context.Context, n *fleet.Node, name string) (agent.Key, error) {
	return enrolport.Enrol(ctx, enrolport.ClientConfig{
		Address: n.EnrolAddress(),
		CA:      filepath.Join(n.Home, layout.EnrolCertificate),
		Request: enrolment.Request{Name: name, Version: "v4.7.5"},
	})
}

// sighting records a key in a node's client.keys and when it first appeared there.
type sighting struct {
	key   agent.Key
	after time.Duration
}

// awaitKey waits until a node's client.keys contains the agent named enrolName.
func awaitKey(ctx context.Context, n *fleet.Node, since time.Time) (found sighting, err error) {
	err = poll.Until(ctx, pollInterval, func() (bool, error) {
		_, err := keyadmin.Each(n.Home, func(k agent.Key) {
			if k.Name == enrolName && !k.Removed {
				found = sighting{k, time.Since(since)}
			}
		})
		return found.after > 0, err
	})
	if err != nil {
		err = fmt.Errorf("%s doesn't have the agent's key: %w", n.Name, err)
	}
	return found, err
}

// showEnrolled prints when each node had the key. It shows a fingerprint, never the
// key.
func (s *show) showEnrolled(key agent.Key, nodes []*fleet.Node, e *Enrolled) {
	s.out.Linef("  it is agent %s and has its key after %.0f ms; it can connect to any node that has the key:", e.Agent, e.Answered)
	rows := make([][]string, 0, len(nodes))
	for _, n := range nodes {
		rows = append(rows, []string{n.Name, s.roleOf(n), e.Agent, fingerprint(key.Secret), fmt.Sprintf("%.0f ms", e.Known[n.Name])})
	}
	s.out.Linef("\n%s", screen.Table([]screen.Column{
		{Title: "node"}, {Title: "role"}, {Title: "agent"}, {Title: "SHA-256 of its key"}, {Title: "there after", Right: true},
	}, rows, s.out.Width()))
}

func fingerprint(key agent.Secret) string {
	sum := sha256.Sum256([]byte(key.Reveal()))
	return hex.EncodeToString(sum[:8]) + "..."
}

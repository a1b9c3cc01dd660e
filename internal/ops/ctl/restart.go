package ctl

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/exchange/noderestart"
)

// Restart returns the state of the nodes' settings, and begins a restart if request names a node.
func (c *Client) Restart(ctx context.Context, request noderestart.Request) (report noderestart.Report, err error) {
	report, err = Send(ctx, c, noderestart.Command, request)
	if err == nil && len(report.Nodes) == 0 {
		err = errors.New("the master lists no nodes")
	}
	return report, err
}

// RollingRestart restarts nodes one at a time.
type RollingRestart struct {
	Client   *Client
	Names    []string // the nodes to restart; if empty, the nodes that need a restart
	All      bool
	Timeout  time.Duration // for each step of each node
	Progress func(line string)

	Restarted []string
	Skipped   map[string]string // nodes that the cluster can't restart, with the reason
	Missing   []fanout.Gap      // nodes that may have needed a restart, but have given no state; none with Names
}

// Run restarts the nodes, the master last. It stops at the first node that doesn't come back
// with its new settings.
func (r *RollingRestart) Run(ctx context.Context) error {
	report, err := r.Client.Restart(ctx, noderestart.Request{Settle: true})
	if err != nil {
		return err
	}
	if len(r.Names) == 0 && arriving(report) != "" { // that node may need a restart in a moment
		r.Progress("Waiting, because " + arriving(report) + ".")
		obstacle := func(now noderestart.Report) string {
			report = now
			return arriving(now)
		}
		if err := r.poll(ctx, noderestart.Request{}, obstacle); err != nil {
			return fmt.Errorf("nothing was restarted: %w; see its log, or name the nodes to restart", err)
		}
	}
	names, err := r.choose(report)
	if err != nil {
		return err
	}
	if wait := blocked(report, names); wait != "" {
		r.Progress("Waiting, because " + wait + ".")
		obstacle := func(now noderestart.Report) string { return blocked(now, names) }
		if err := r.poll(ctx, noderestart.Request{Settle: true}, obstacle); err != nil {
			return fmt.Errorf("nothing was restarted: %w", err)
		}
	}
	err = r.restartEach(ctx, report, names)
	if now, err := r.Client.Restart(ctx, noderestart.Request{}); err == nil && now.Nodes[0].Node != report.Nodes[0].Node {
		r.Progress(fmt.Sprintf("The master is now %s. Edit settings and rules there; an edit on %s would be undone.",
			now.Nodes[0].Node, report.Nodes[0].Node))
	}
	if err != nil || len(names) == 0 {
		return err
	}
	if err := r.awaitNodes(ctx, report); err != nil { // the master's restart has cut them off
		return fmt.Errorf("the restarts are done, but %w; see 'testudo status'", err)
	}
	return (&Mover{Client: r.Client, Timeout: r.Timeout, Progress: r.Progress}).AwaitReturn(ctx)
}

// restartEach restarts the named nodes in order, and stops at the first failure.
func (r *RollingRestart) restartEach(ctx context.Context, report noderestart.Report, names []string) error {
	for i, name := range names {
		began := time.Now()
		r.Progress(fmt.Sprintf("Restarting %s (%d of %d).", name, i+1, len(names)))
		before, _ := stateOf(report, name)
		if err := r.restart(ctx, before); err != nil {
			if rest := names[i+1:]; len(rest) > 0 {
				return fmt.Errorf("%w. The rollout stops here; not restarted: %s", err, strings.Join(rest, ", "))
			}
			return err
		}
		r.Restarted = append(r.Restarted, name)
		r.Progress(fmt.Sprintf("%s is back and ready after %s.", name, seconds(time.Since(began))))
	}
	return nil
}

// blocked describes the first of the named nodes that the election can't spare, or returns "".
func blocked(report noderestart.Report, names []string) string {
	for _, name := range names {
		if reason := report.Blocked[name]; reason != "" {
			return name + " can't restart: " + reason
		}
	}
	return ""
}

// arriving describes the first node that is still taking the master's settings, or returns "".
func arriving(report noderestart.Report) string {
	for _, s := range report.Nodes {
		if s.Arriving {
			return s.Node + " hasn't applied the master's settings yet"
		}
	}
	return ""
}

// choose returns the nodes to restart, in order.
func (r *RollingRestart) choose(report noderestart.Report) (names []string, _ error) {
	for _, name := range r.Names {
		if slices.Contains(report.Witnesses, name) {
			return nil, fmt.Errorf("%s is a witness, so nothing was restarted; run 'testudo restart' on its machine", name)
		}
		if _, connected := stateOf(report, name); !connected {
			return nil, fmt.Errorf("no node %s is connected, so nothing was restarted; 'testudo ctl nodes' lists the nodes", name)
		}
	}
	if len(r.Names) == 0 {
		r.Missing = report.Gaps()
	}
	r.Skipped = map[string]string{}
	for _, s := range slices.Concat(report.Nodes[1:], report.Nodes[:1]) {
		switch {
		case len(r.Names) > 0 && !slices.Contains(r.Names, s.Node):
		case s.Unknown != "":
			return nil, fmt.Errorf("%s doesn't report its state, so nothing was restarted: %s", s.Node, s.Unknown)
		case s.Unsupported != "":
			r.Skipped[s.Node] = s.Unsupported
			r.Progress(fmt.Sprintf("Can't restart %s, because %s; restart it on its machine if it needs that.",
				s.Node, s.Unsupported))
		case r.All || len(r.Names) > 0 || s.IsDue():
			names = append(names, s.Node)
		case s.Behind != "":
			r.Progress(fmt.Sprintf("%s doesn't have the master's current settings, and a restart wouldn't help: %s.",
				s.Node, s.Behind))
		}
	}
	return names, nil
}

// restart restarts the node that had the state before, and waits until it is ready.
func (r *RollingRestart) restart(ctx context.Context, before noderestart.State) error {
	name := before.Node
	lastWait := ""
	err := r.poll(ctx, noderestart.Request{Restart: name, Run: before.Run}, func(report noderestart.Report) string {
		if report.Wait != "" && report.Wait != lastWait {
			lastWait = report.Wait
			r.Progress(fmt.Sprintf("%s waits: %s.", name, lastWait))
		}
		return report.Wait
	})
	if err != nil {
		return fmt.Errorf("can't restart %s: %w", name, err)
	}
	var after noderestart.State
	err = r.poll(ctx, noderestart.Request{}, func(report noderestart.Report) string {
		after, _ = stateOf(report, name)
		switch {
		case after.Run == "":
			return "it isn't connected"
		case after.Restarting || after.Run == before.Run && after.Failure == "":
			return "it hasn't stopped"
		case !after.Ready && after.Failure == "":
			return "it isn't ready"
		}
		return ""
	})
	switch {
	case err != nil:
		return fmt.Errorf("%s hasn't come back: %w; see its log, and 'testudo doctor %[1]s'", name, err)
	case after.Failure != "":
		return fmt.Errorf("%s can't start with its new settings, and runs with its last good ones: %s",
			name, strings.TrimSuffix(after.Failure, "."))
	}
	return nil
}

// poll repeats a request until obstacleIn returns "". It keeps trying while the node that it asks restarts
// or the master changes. After Timeout, it returns the last obstacle.
func (r *RollingRestart) poll(ctx context.Context, request noderestart.Request, obstacleIn func(noderestart.Report) string) error {
	for deadline := time.Now().Add(r.Timeout); ; {
		report, err := r.Client.Restart(ctx, request)
		if err == nil {
			obstacle := obstacleIn(report)
			if obstacle == "" {
				return nil
			}
			err = errors.New(obstacle)
		}
		if isDenied(err) {
			return err
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("after %s, %s", r.Timeout, err) //nolint:errorlint // advice for the last error's code would mislead
		}
		if !r.Client.pause(ctx) {
			return ctx.Err()
		}
	}
}

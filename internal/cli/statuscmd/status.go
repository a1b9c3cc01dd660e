// Package statuscmd has the commands that show whether a cluster is well: status, doctor, ctl why
// and ctl watch.
package statuscmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"time"

	"testudo/internal/cli/command"
	"testudo/internal/cluster/election/replica"
	"testudo/internal/installation/home"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/layout"
	"testudo/internal/node/selfcheck"
	"testudo/internal/ops/apiclient"
	"testudo/internal/ops/ctl"
	"testudo/internal/ops/localnode"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/status"
	"testudo/internal/platform/terminal"
)

// Status reports whether the node is running and ready, and whether its cluster is well.
type Status struct {
	command.ClusterFlags
	Wait  time.Duration `placeholder:"TIME" help:"Wait at most this long, such as 30s, until the node is ready."`
	Watch bool          `help:"Refresh until Ctrl-C. With --json, print one line each time."`
	Every time.Duration `default:"2s" help:"Refresh interval of --watch, at least 100ms."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*Status) Help() string {
	return "Exit codes follow the convention for init scripts: " +
		"0 running, 1 not running but a pid file remains, 3 not running, 4 unknown. " +
		"With --wait, 150 means running but not ready. To fail on any problem, use 'testudo doctor', or the field well of --json."
}

// Exit codes of "testudo status", as defined by the Linux Standard Base (LSB).
const (
	exitDead     = 1
	exitStopped  = 3
	exitUnknown  = 4
	exitNotReady = 150 // the first code that the LSB reserves for applications
)

// statusReport is the JSON output of "testudo status".
type statusReport struct {
	Home    string `json:"home"`  // or the URL
	State   string `json:"state"` // running, stopped or dead; with --watch also unknown
	Running bool   `json:"running"`
	PID     int    `json:"pid,omitempty"`
	ctl.Status
	Error string `json:"error,omitempty"` // why a running node gave no answer

	Well bool `json:"well"` // the node is ready, and no node has a problem
	ctl.Overview
	Agents map[string]int `json:"agents,omitempty"` // by state; only the master knows all

	witness replica.State      // empty unless the home is a witness's
	remote  *apiclient.Cluster // nil without --url
}

func (r *statusReport) ready() bool { return r.Ready != nil && *r.Ready }

// hasSettled is like ready, but also waits for the node to withdraw its warning about a slow start.
func (r *statusReport) hasSettled() bool {
	isWarning := func(c status.Condition) bool { return c.Name == selfcheck.NotReady.Name }
	return r.ready() && !slices.ContainsFunc(r.Conditions, isWarning)
}

// Validate checks the flags of --watch.
func (c *Status) Validate() error { return command.CheckRefresh(c.Every) }

// Run prints the status, once or until Ctrl-C.
func (c *Status) Run(e *command.Env) error {
	read, err := c.reader(e)
	if err != nil {
		return command.WithExitCode(err, exitUnknown)
	}
	if c.Watch {
		return c.watch(e, read)
	}
	r, err := c.await(e.Ctx, read)
	if err != nil {
		return command.WithExitCode(err, exitUnknown)
	}
	r.addCluster(e.Ctx)
	err = e.Show(c.JSON, r, r.text(e.Width()))
	switch {
	case err != nil:
		return command.WithExitCode(err, exitUnknown)
	case r.State == "dead":
		return command.CodeError(exitDead)
	case !r.Running:
		return command.CodeError(exitStopped)
	case c.Wait > 0 && !r.ready():
		return command.CodeError(exitNotReady)
	}
	return nil
}

// watch refreshes the status. It keeps running while the node restarts.
func (c *Status) watch(e *command.Env, read func() (statusReport, error)) error {
	fetch := func() statusReport {
		r, err := read()
		if err != nil {
			r.State = "unknown"
			r.Error = terminal.OneLine(err.Error())
		}
		r.addCluster(e.Ctx)
		return r
	}
	return command.RefreshLoop(e, c.Every, 0, fetch, func(out *terminal.Screen, r statusReport) error {
		text := time.Now().Format(time.TimeOnly) + "  " + r.text(out.Width())
		switch {
		case c.JSON:
			return command.WriteLine(e.Out, r)
		case out.Terminal():
			out.Live(e.Hints.Complete(text))
			return nil
		}
		return e.Print(text + "\n")
	})
}

// reader returns the function that reads the node's own status.
func (c *Status) reader(e *command.Env) (func() (statusReport, error), error) {
	if !c.IsRemote() {
		return func() (statusReport, error) {
			dir, err := c.LocateRunning(e.Ctx) // each time, because a starting node may still be making its home
			if err != nil {
				return statusReport{}, err
			}
			r, err := readStatus(e.Ctx, dir)
			return r, command.WithRemedy(err, dir)
		}, nil
	}
	cluster, err := c.LogIn(e, c.HomeFlag)
	return func() (r statusReport, err error) {
		r = statusReport{Home: c.URL, State: "running", remote: &cluster}
		r.Status, err = r.client().Status(e.Ctx)
		r.Running = err == nil
		return r, command.WithRemedy(err, c.URL)
	}, err
}

// await polls the status until the node is ready or the --wait time has elapsed.
func (c *Status) await(ctx context.Context, read func() (statusReport, error)) (statusReport, error) {
	pause := 50 * time.Millisecond
	if c.IsRemote() {
		pause = 500 * time.Millisecond // the API limits the rate of requests
	}
	for deadline := time.Now().Add(c.Wait); ; {
		r, err := read()
		hasFailed := err != nil && !c.mayBeStarting(err)
		if hasFailed || r.hasSettled() || !time.Now().Before(deadline) {
			return r, err
		}
		if !lifecycle.Sleep(ctx, pause) {
			return r, ctx.Err()
		}
	}
}

// mayBeStarting reports whether a node that is still starting can cause err. A load balancer
// without a ready node accepts a connection, and closes it.
func (c *Status) mayBeStarting(err error) bool {
	if !c.IsRemote() {
		return errors.Is(err, command.ErrNoHome)
	}
	_, isUnreachable := errors.AsType[*net.OpError](err)
	return isUnreachable || errors.Is(err, io.EOF)
}

func readStatus(ctx context.Context, dir string) (r statusReport, err error) {
	r = statusReport{Home: dir, State: "stopped"}
	if r.PID, r.Running, err = ctl.FindProcess(ctx, dir); err != nil {
		return r, err
	}
	if r.Running {
		r.State = "running"
	}
	if localnode.IsWitness(dir) {
		err := r.addWitness()
		return r, err
	}
	if r.Running {
		ctx, cancel := context.WithTimeout(ctx, command.StatusTimeout)
		defer cancel()
		if r.Status, err = ctl.New(dir).Status(ctx); err == nil {
			return r, nil
		}
		r.Error = terminal.OneLine(err.Error())
	} else if ctl.HasPIDFile(dir) {
		r.State = "dead"
	}
	cfg, _ := home.ReadConfig(dir, home.StartedAs(dir))
	r.Status = ctl.Status{Node: cfg.Cluster.NodeName, Role: string(cfg.Cluster.Role), Ready: new(false)}
	if ctl.IsEligible(cfg) {
		r.Role = ctl.RoleEligible
	}
	return r, nil
}

// addWitness reads the name and state of a witness from its directory.
func (r *statusReport) addWitness() error {
	w := localnode.Witness{Dir: r.Home}
	err := w.UseIdentity()
	if err == nil {
		r.witness, err = replica.WitnessState(r.Home)
	}
	isReady := r.Running && r.witness == replica.StateWitness
	r.Status = ctl.Status{Node: w.Name, Role: string(identity.Witness), Ready: &isReady}
	return err
}

func (r *statusReport) summary() string {
	role := strings.Replace(r.Role, ctl.RoleEligible, "master-eligible", 1)
	if slices.ContainsFunc(r.Nodes, func(n ctl.NodeState) bool { return n.Node == r.Node && n.Role == "standby" }) {
		role = "standby"
	}
	node := fmt.Sprintf("%s (%s) in %s", r.Node, role, r.Home)
	if r.remote != nil {
		node = fmt.Sprintf("%s (%s) at %s", r.Node, role, r.Home)
	}
	running := node + " is running"
	if r.PID > 0 {
		running += fmt.Sprintf(" as process %d", r.PID)
	}
	switch {
	case r.State == "unknown":
		return "The node's state is unknown: " + r.Error
	case r.State == "dead":
		return node + " is not running. It has crashed or was killed; see " + layout.ClusterLog + "."
	case !r.Running:
		return node + " is not running. Start it with 'testudo node --daemon', or its service."
	case r.witness == replica.StateRemoved:
		return running + ", but an operator has removed it; see 'testudo doctor'."
	case r.witness == replica.StateJoining:
		return running + ", but isn't a member yet; see " + layout.ClusterLog + "."
	case r.witness == replica.StateWitness:
		return running + " and is a member. To see whether the master reaches it, run 'testudo ctl masters' on a node."
	case r.Error != "":
		return running + ", but doesn't answer. Unless it is starting or stopping, see 'testudo doctor'."
	case r.Ready == nil:
		return running + ". Its version doesn't report readiness."
	case r.TurnsAway != "":
		return running + ", but takes no agents, because " + r.TurnsAway + "."
	case !r.ready():
		return running + ", but is not ready."
	}
	return running + " and is ready."
}

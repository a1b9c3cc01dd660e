package cli

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"time"

	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/exchange/why"
	"testudo/internal/installation/home"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/layout"
	"testudo/internal/ops/ctl"
)

// statusCmd reports whether the node is running and ready.
type statusCmd struct {
	nodeFlags
	Wait time.Duration `placeholder:"TIME" help:"Wait at most this long, such as 30s, until the node is ready."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*statusCmd) Help() string {
	return "Exit codes follow the convention for init scripts: 0 running, 1 not running but a pid file remains, 3 not running, 4 unknown. " +
		"With --wait, 150 means running but not ready."
}

// Exit codes of "testudo status", as defined by the Linux Standard Base (LSB).
const (
	exitDead     = 1
	exitStopped  = 3
	exitUnknown  = 4
	exitNotReady = 150 // the first code that the LSB reserves for applications
)

// statusTimeout is the timeout for one request to the node.
const statusTimeout = 3 * time.Second

// statusReport is the JSON output of "testudo status".
type statusReport struct {
	Home    string `json:"home"`
	State   string `json:"state"` // running, stopped or dead
	Running bool   `json:"running"`
	PID     int    `json:"pid,omitempty"`
	ctl.Status
	Error string `json:"error,omitempty"` // why a running node gave no answer

	witness replica.State // empty unless the home is a witness's
}

func (r statusReport) ready() bool { return r.Ready != nil && *r.Ready }

// Run prints the status.
func (c *statusCmd) Run(e *env) error {
	r, err := c.await(e.ctx)
	if err != nil {
		return codedError{err, exitUnknown}
	}
	if c.JSON {
		r.Conditions = orEmpty(r.Conditions)
		err = writeJSON(e.out, r)
	} else {
		err = e.print(printable(r.summary()) + "\n" + ctl.ConditionsText(r.Conditions, time.Now()))
		if r.ready() {
			warnIfUnhealthy(e, r)
		}
	}
	switch {
	case err != nil:
		return codedError{err, exitUnknown}
	case r.State == "dead":
		return codeError(exitDead)
	case !r.Running:
		return codeError(exitStopped)
	case c.Wait > 0 && !r.ready():
		return codeError(exitNotReady)
	}
	return nil
}

// warnIfUnhealthy warns about problems that don't affect readiness, such as an absent
// worker or a lost master.
func warnIfUnhealthy(e *env, r statusReport) {
	ctx, cancel := context.WithTimeout(e.ctx, statusTimeout)
	defer cancel()
	reports, _ := ctl.New(r.Home).Why(ctx, r.Node) // ignore the error: the warning is optional
	if i := slices.IndexFunc(reports, func(report why.Report) bool { return report.State != why.Well }); i >= 0 {
		text := reports[i].Summary
		if findings := reports[i].Findings; reports[i].State == why.Gone && len(findings) > 0 {
			text += " " + findings[0].Text
		}
		fmt.Fprintf(e.err, "testudo: %s See 'testudo ctl why'.\n", printable(text))
	}
}

// await polls the status until the node is ready or the --wait time has elapsed.
func (c *statusCmd) await(ctx context.Context) (statusReport, error) {
	dir, err := c.locateRunning(ctx)
	if err != nil {
		return statusReport{}, err
	}
	for deadline := time.Now().Add(c.Wait); ; {
		r, err := readStatus(ctx, dir)
		if err != nil || r.ready() || !time.Now().Before(deadline) {
			return r, withRemedy(err, dir)
		}
		select {
		case <-time.After(50 * time.Millisecond):
		case <-ctx.Done():
			return r, ctx.Err()
		}
	}
}

func readStatus(ctx context.Context, dir string) (r statusReport, err error) {
	r = statusReport{Home: dir, State: "stopped"}
	if r.PID, r.Running, err = ctl.FindProcess(ctx, dir); err != nil {
		return r, err
	}
	if r.Running {
		r.State = "running"
	}
	if isWitness(dir) {
		w := witnessCmd{Dir: dir}
		if err = w.useIdentity(); err == nil {
			r.witness, err = replica.WitnessState(dir)
		}
		r.Status = ctl.Status{Node: w.Name, Role: string(identity.Witness), Ready: new(r.Running && r.witness == replica.StateWitness)}
		return r, err
	}
	if r.Running {
		ctx, cancel := context.WithTimeout(ctx, statusTimeout)
		defer cancel()
		if r.Status, err = ctl.New(dir).Status(ctx); err == nil {
			return r, nil
		}
		r.Error = oneLine(err.Error())
	} else if left, _ := fs.Glob(os.DirFS(dir), layout.RunDir+"/"+home.Daemon+"-*.pid"); len(left) > 0 {
		r.State = "dead"
	}
	cfg, _ := home.ReadConfig(dir, home.StartedAs(dir))
	r.Status = ctl.Status{Node: cfg.Cluster.NodeName, Role: string(cfg.Cluster.Role), Ready: new(false)}
	if ctl.IsEligible(cfg) {
		r.Role = ctl.RoleEligible
	}
	return r, nil
}

func (r statusReport) summary() string {
	node := fmt.Sprintf("%s (%s) in %s", r.Node, r.Role, r.Home)
	running := node + " is running"
	if r.PID > 0 {
		running += fmt.Sprintf(" as process %d", r.PID)
	}
	switch {
	case r.State == "dead":
		return node + " is not running. It has crashed or was killed; see " + layout.ClusterLog + "."
	case !r.Running:
		return node + " is not running. Start it with 'testudo node'."
	case r.witness == replica.StateRemoved:
		return running + ", but an operator has removed it; see 'testudo doctor'."
	case r.witness == replica.StateJoining:
		return running + ", but isn't a member yet; see " + layout.ClusterLog + "."
	case r.witness == replica.StateWitness:
		return running + " and is a member. To see whether the master reaches it, run 'testudo ctl masters' on a node."
	case r.Error != "":
		return running + ", but doesn't answer. Unless it is starting or stopping, see 'testudo doctor'."
	case r.Ready == nil:
		return running + ". Its version doesn't report readiness; see 'testudo ctl why'."
	case r.TurnsAway != "":
		return running + ", but takes no agents, because " + r.TurnsAway + "."
	case !r.ready():
		return running + ", but is not ready; see 'testudo ctl why'."
	}
	return running + " and is ready."
}

package failover

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"testudo/internal/cluster/election/findmaster"
	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/installation/config"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
)

// The values of Request.Op.
const (
	OpStatus   = "status"
	OpAdd      = "add"      // make the node Name (default: this node) master-eligible at Address
	OpRemove   = "remove"   // make Name a plain worker
	OpTransfer = "transfer" // make Name the master
	OpPromote  = "promote"  // make this node the master without a majority; needs Force
	OpLocate   = "locate"   // look for members at Addresses too
	OpDisable  = "disable"  // end the election on this node
	OpBackup   = "backup"   // write the ledger to File
	OpRestore  = "restore"  // replace the ledger with File
)

// Request is a command of "testudo ctl masters".
type Request struct {
	Op      string `json:"op"`
	Name    string `json:"name,omitempty"`
	Address string `json:"address,omitempty"`
	Force   bool   `json:"force,omitempty"`
	File    string `json:"file,omitempty"`  // an absolute path, which the node itself opens
	Daily   bool   `json:"daily,omitempty"` // OpBackup is a step of the daily backup
	// Survivors names the members that must still answer for OpPromote.
	Survivors []string `json:"survivors,omitempty"`
	Addresses []string `json:"addresses,omitempty"` // HOST or HOST:PORT

	Access ledger.Access `json:"access,omitempty"` // for OpRestore
}

// The values of Report.Mode.
const (
	ModeSingle   = "single"   // the node is a master by configuration
	ModeEligible = "eligible" // the node takes part in the election, or did until its removal
	ModeWorker   = "worker"   // the node is configured as a worker
)

// Report is a node's view of the election.
type Report struct {
	Mode    string              `json:"mode"`
	Node    string              `json:"node"`
	Role    string              `json:"role"`              // master, worker or witness
	Replica *replica.Status     `json:"replica,omitempty"` // only with ModeEligible
	Masters []findmaster.Master `json:"masters,omitempty"` // the list that the node follows as a worker
	Message string              `json:"message,omitempty"` // the outcome of a command

	Withheld []string `json:"withheld,omitempty"` // which access of a backup OpRestore hasn't brought back
}

// Command shows or changes the master-eligible nodes. A client waits longer than the node, whose
// timeout gives the better error.
var Command = operator.Command[Request, Report]{
	Name:     "t_masters",
	Timeout:  commandTime + time.Minute,
	OnWorker: operator.Answered,
}

// commandTime is the timeout for a command. The slowest operation is copying the ledger to
// a new node.
const commandTime = 5 * time.Minute

// electionTime is how long a command waits for the election of a master.
const electionTime = 30 * time.Second

// settleTime is how long a transfer waits for the members to take up their new roles, so that
// its report doesn't show the change itself as a problem.
const settleTime = 5 * time.Second

var errNotEligible = errors.New("this node isn't master-eligible; run the command on a node that is, or begin with 'testudo ctl masters add'")

// Report returns the node's local view of the election, without contacting other nodes. It
// never blocks.
func (c *Controller) Report() Report {
	r := Report{Mode: ModeWorker, Node: c.name(), Role: string(config.Worker), Masters: c.follower.Masters()}
	if c.master.Load() {
		r.Mode, r.Role = ModeSingle, string(config.Master)
	}
	if own := c.Replica(); own != nil {
		r.Mode = ModeEligible
		r.Replica = c.withRevocation(own.Status())
	}
	return r
}

// SetRevoked records whether the cluster has revoked this node's identity.
func (c *Controller) SetRevoked(isRevoked bool) { c.isRevoked.Store(isRevoked) }

// withRevocation marks a revoked node as removed. Its own log doesn't say so if it was down at the time.
func (c *Controller) withRevocation(s replica.Status) *replica.Status {
	s.Removed = s.Removed || c.isRevoked.Load()
	return &s
}

// Handle answers Command.
func (c *Controller) Handle(ctx context.Context, request Request) (Report, error) {
	ctx, cancel := context.WithTimeout(ctx, commandTime)
	defer cancel()
	if request.Op == OpBackup && request.Daily {
		return Report{}, c.copyForDailyBackup(ctx, request.File)
	}
	var message string
	var withheld []string
	if request.Op != OpStatus {
		var err error
		if message, err = c.change(ctx, request, &withheld); err != nil {
			return Report{}, err
		}
		c.cfg.Log.Info("Ran an operator's command: "+message, slog.String("command", "masters "+request.Op))
	}
	report := c.Report()
	if own := c.Replica(); own != nil {
		report.Replica = c.withRevocation(own.Survey(ctx))
	}
	report.Message = message
	report.Withheld = withheld
	return report, nil
}

// copyForDailyBackup only reads the ledger, so it may run beside an operator's command.
func (c *Controller) copyForDailyBackup(ctx context.Context, path string) error {
	e := c.election.Load()
	if e == nil {
		return errNotEligible
	}
	c.cfg.Log.Info("Copying the replicated state for the daily backup.", slog.String("file", path))
	return c.backup(ctx, e.replica, path)
}

// change runs a command and returns a message about its outcome. Only one command can run
// at a time. OpRestore sets withheld; see Report.Withheld.
func (c *Controller) change(ctx context.Context, r Request, withheld *[]string) (string, error) {
	release, err := c.beginCommand()
	if err != nil {
		return "", err
	}
	defer release()
	if r.Op == OpAdd {
		return c.add(ctx, r.Name, r.Address)
	}
	e := c.election.Load()
	if e == nil {
		return "", errNotEligible
	}
	switch r.Op {
	case OpRemove:
		return r.Name + " is no longer master-eligible.", e.replica.Remove(ctx, r.Name)
	case OpTransfer:
		return transfer(ctx, e.replica, r.Name)
	case OpPromote:
		return c.promote(ctx, e.replica, r)
	case OpLocate:
		return "The members answer at their new addresses.", c.locate(ctx, e.replica, r.Addresses)
	case OpDisable:
		return c.disable(ctx, e)
	case OpBackup:
		err := c.backup(ctx, e.replica, r.File)
		return "Saved the replicated state in " + r.File + ". It holds all keys, so keep it secret.", err
	case OpRestore:
		*withheld, err = c.restore(ctx, e.replica, r)
		return "Restored the replicated state from " + r.File + ".", err
	}
	return "", fmt.Errorf("unknown command %s", logging.Quote(r.Op))
}

func (c *Controller) beginCommand() (release func(), err error) {
	select {
	case c.command <- struct{}{}:
		return func() { <-c.command }, nil
	default:
		return nil, errors.New("another change of the masters is running on this node; repeat the command when it has finished")
	}
}

func transfer(ctx context.Context, own *replica.Replica, name string) (string, error) {
	if err := own.Transfer(ctx, name); err != nil {
		return "", err
	}
	s, err := waitMaster(ctx, own, name)
	if err != nil {
		return "", err
	}
	waitReady(ctx, own)
	if now := own.Status(); now.Master != s.Master || now.Term != s.Term {
		return "", fmt.Errorf("%s was elected, but lost the role at once; see its log and 'testudo ctl masters'", s.Master)
	}
	return s.Master + " is the master.", nil
}

// waitReady waits at most settleTime for all members that answer to be ready.
func waitReady(ctx context.Context, own *replica.Replica) {
	ctx, cancel := context.WithTimeout(ctx, settleTime)
	defer cancel()
	isUnready := func(m replica.Member) bool { return m.NotReady != "" }
	for slices.ContainsFunc(own.Survey(ctx).Members, isUnready) && lifecycle.Sleep(ctx, settleTime/100) {
	}
}

// waitMaster waits until the named node is the master, or any node if name is empty.
func waitMaster(ctx context.Context, own *replica.Replica, name string) (replica.Status, error) {
	ctx, cancel := context.WithTimeout(ctx, electionTime)
	defer cancel()
	for {
		changed := own.Changed()
		s := own.Status()
		if s.Master != "" && (name == "" || s.Master == name) && (s.Master != s.Name || s.State == replica.StateMaster) {
			return s, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return s, fmt.Errorf("the election hasn't ended as expected; see 'testudo ctl masters': %w", ctx.Err())
		}
	}
}

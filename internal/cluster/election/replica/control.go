package replica

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"testudo/internal/installation/ledger"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/wakeup"
)

// The operations of ProtocolControl. Any node answers the first three; only the leader
// answers the rest.
const (
	opReport   = "report"
	opExport   = "export"  // see exportTables
	opRemoved  = "removed" // tells the node in the request that it was removed
	opJoin     = "join"
	opAllow    = "allow"
	opRemove   = "remove"
	opTransfer = "transfer"
	opMember   = "member"
)

const (
	// commandTimeout limits the leader's work on one request.
	commandTimeout = 30 * time.Second
	// masterTimeout is how long a command waits for an election.
	masterTimeout = 5 * time.Second
)

type controlRequest struct {
	Cluster string
	Op      string
	Name    string
	Node    report
	Inline  bool // set with opExport, so that Testudo 0.4 too answers with the tables themselves
}

type controlResponse struct {
	Node   report // report from the responding node
	Tables digest // the result of opExport
	Inline []byte // the tables, in place of their digest

	Error     string
	NotLeader bool // this node isn't the leader; retry at the current one
	Pending   bool // the error is temporary
	Removed   bool // the joining node was removed
}

func (r *controlResponse) confirms(address string) bool {
	return r.Node.Address == address && !r.Node.Suspended // a suspended node may be a clone
}

// ask sends a request to a node.
func (r *Replica) ask(ctx context.Context, address string, request controlRequest) (controlResponse, error) {
	request.Cluster = r.cfg.Cluster
	var response controlResponse
	err := r.control.call(ctx, address, &request, &response, nil)
	return response, err
}

func (r *Replica) askReport(ctx context.Context, address string) (report, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	return r.exchangeReports(ctx, r.control, address)
}

// exchangeReports sends this node's report to another node, and returns that node's. Both
// nodes act on the other's report at once.
func (r *Replica) exchangeReports(ctx context.Context, c *client, address string) (report, error) {
	var response controlResponse
	err := c.call(ctx, address, &controlRequest{Cluster: r.cfg.Cluster, Op: opReport, Node: r.fullReport()}, &response, nil)
	if err == nil && response.Error != "" {
		err = errors.New(response.Error)
	}
	peer := response.Node
	if !peer.LastContact.IsZero() { // convert to our clock, because the peer's may be wrong
		peer.LastContact = time.Now().Add(peer.LastContact.Sub(peer.Now))
	}
	if err == nil {
		r.checkReport(peer, address)
	}
	return peer, err
}

func (r *Replica) answerControl(ctx context.Context, request *controlRequest, _ io.Reader) controlResponse {
	if request.Cluster != r.cfg.Cluster {
		return controlResponse{Error: fmt.Sprintf("the node belongs to cluster %q", r.cfg.Cluster)}
	}
	if request.Node.Process != r.process { // a clone's host name may resolve to the clone, but only there
		r.reached.Store(true)
		r.unaskedRounds.Store(0)
	}
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	var response controlResponse
	var err error
	switch {
	case request.Node.isOutdated() && request.Op != opReport:
		err = errOutdated
	case request.Op == opExport:
		response, err = r.exportTables(ctx)
	default:
		err = r.execute(ctx, request)
	}
	response.Node = r.fullReport()
	if err != nil {
		response.Error = err.Error()
		response.NotLeader = errors.Is(err, ledger.ErrDeposed)
		response.Pending = request.Op == opMember && !request.Node.isOutdated()
		response.Removed = errors.Is(err, errRemoved)
	}
	return response
}

func (r *Replica) execute(ctx context.Context, request *controlRequest) error {
	switch request.Op {
	case opReport:
		r.checkReport(request.Node, "")
		return nil
	case opRemoved:
		return r.becomeRemoved(ctx, request.Node.ID)
	}
	_, in := r.current()
	l := in.leading()
	if l == nil || !l.begun.Load() {
		return ledger.ErrDeposed
	}
	switch request.Op {
	case opJoin:
		return l.admit(ctx, request.Node)
	case opAllow:
		return l.commit(kindChange, ledger.Delete(tableRemoved, request.Name))
	case opRemove:
		return l.remove(ctx, request.Name)
	case opTransfer:
		return l.transfer(ctx, request.Name)
	case opMember:
		return l.checkMember(ctx, request.Name)
	}
	return fmt.Errorf("the master doesn't know the operation %q; upgrade it", request.Op)
}

// transfer hands the master's role over at an operator's request, and waits until the
// successor has the lease.
func (l *leadership) transfer(ctx context.Context, name string) error {
	switch s, known := findServer(l.in.servers(), withName(name)); {
	case name != "" && !known:
		return fmt.Errorf("%q isn't a member", name)
	case isWitness(s.ID):
		return fmt.Errorf("%s is a witness and can't become the master", name)
	case l.currentLease() == nil:
		return ledger.ErrDeposed
	case name == l.in.id.Name:
		return l.commit(kindChange)
	}
	if err := l.handOver(ctx, name, byOperator+"transferred the role from "+l.in.id.Name); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, masterTimeout)
	defer cancel()
	for lifecycle.Sleep(ctx, 5*checkInterval) {
		leader, ok := l.in.leader()
		if !ok {
			continue
		}
		if peer, _ := l.in.r.askReport(ctx, leader.Address); peer.State != StateMaster {
			continue
		}
		if leader.name() == l.in.id.Name || name != "" && leader.name() != name {
			return fmt.Errorf("the hand-over failed, and %s was elected", leader.name())
		}
		return nil
	}
	return errors.New("the hand-over has begun, but no master was elected in time")
}

// command asks the leader to execute an operation. If an election is under way, it waits
// for the result.
func (r *Replica) command(ctx context.Context, op, name string) error {
	request := controlRequest{Cluster: r.cfg.Cluster, Op: op, Name: name}
	obstacle, lastAnswer := ErrNoMaster, time.Now()
	for time.Since(lastAnswer) < masterTimeout {
		switch response, answered := r.askLeader(ctx, request); {
		case !answered || response.NotLeader:
		case response.Error == "":
			return nil
		case !response.Pending:
			return errors.New(response.Error)
		case ctx.Err() == nil:
			obstacle, lastAnswer = errors.New(response.Error), time.Now()
		}
		if wakeup.IsClosed(r.stopped) {
			return ErrClosed
		}
		if !lifecycle.Sleep(ctx, retryDelay/2) {
			return fmt.Errorf("%w: %w", obstacle, ctx.Err())
		}
	}
	return ErrNoMaster
}

func (r *Replica) askLeader(ctx context.Context, request controlRequest) (response controlResponse, answered bool) {
	id, in := r.current()
	if in.leading() != nil {
		return r.answerControl(ctx, &request, nil), true
	}
	leader, known := in.leader()
	if !known {
		leader.Address = leaderAddress(id, r.gather(ctx, r.contacts(true)))
	}
	if leader.Address == "" {
		return response, false
	}
	ctx, cancel := context.WithTimeout(ctx, commandTimeout+callTimeout)
	defer cancel()
	response, err := r.ask(ctx, leader.Address, request)
	return response, err == nil
}

// Allow lets a removed node join again. Like the other commands, it can be called on any
// node. It returns ErrNoMaster if no master is elected within five seconds.
func (r *Replica) Allow(ctx context.Context, name string) error {
	return r.command(ctx, opAllow, name)
}

// WasRemoved reports whether an operator has removed the named node and hasn't readmitted
// it with Allow.
func (r *Replica) WasRemoved(name string) bool {
	_, removed := r.Get(tableRemoved, name)
	return removed
}

// Remove removes a member, which then deletes its copy of the ledger. If the member is the
// master, it first hands its role over. Remove fails if the remaining voters would have no
// majority.
func (r *Replica) Remove(ctx context.Context, name string) error {
	return r.command(ctx, opRemove, name)
}

// Transfer makes a member the master, and returns once that member holds the lease. If name
// is empty, Transfer chooses the most suitable standby.
func (r *Replica) Transfer(ctx context.Context, name string) error {
	return r.command(ctx, opTransfer, name)
}

// WaitMember waits until a node has joined and caught up. If ctx ends first, the error says
// what the node was still waiting for.
func (r *Replica) WaitMember(ctx context.Context, name string) error {
	return r.command(ctx, opMember, name)
}

package destinationapi

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/config"
)

// This file has what each node answers about its own destinations.

const (
	// Feature is announced by nodes that have these functions and commands.
	Feature = "destinations"
	// EditFeature is announced by nodes that can also edit a destination, and count its queue.
	EditFeature = "destination-edits"
)

var (
	listCommand  = operator.Command[struct{}, []ownDestination]{Name: "t_dest_own"}
	testCommand  = operator.Command[testQuestion, ownTrial]{Name: "t_dest_try"}
	queueCommand = operator.Command[queueQuestion, forward.Queue]{Name: "t_dest_len"}
)

const (
	maxAnswerBytes = 1 << 20
	// trialTime is how long a test waits for a destination. A call of the API has ten seconds.
	trialTime = 8 * time.Second
	// SampleLevel is the level of a test's alert.
	SampleLevel = 12
)

// Node gives access to this node's destinations. It is also a worker's end of the exchange.
type Node struct {
	Settings func() *config.Config // those in force
	Pool     func() *forward.Pool
	// Build returns new destinations, whose errors don't quote their servers.
	Build func(*config.Config) ([]forward.Destination, error)
}

// Offer implements member.Exchange.
func (n Node) Offer(_ *session.Session, mux *session.Mux) func(context.Context) {
	mux.Offer(Feature)
	mux.Offer(EditFeature)
	fanout.HandleSlow(mux, queueCommand.Name, fanout.MaxRequest, operator.Handle(queueCommand, n.countQueue))
	fanout.HandleSlow(mux, listCommand.Name, fanout.MaxRequest, operator.Handle(listCommand, n.list))
	fanout.HandleSlow(mux, testCommand.Name, fanout.MaxRequest, operator.Handle(testCommand, n.test))
	return nil
}

// ownDestination is a destination to which a node delivers.
type ownDestination struct {
	Destination Destination    `json:"destination"`
	Digest      string         `json:"digest"`
	Status      forward.Status `json:"status"`
}

func (n Node) list(context.Context, struct{}) (all []ownDestination, _ error) {
	statuses := n.Pool().Status()
	for _, d := range describe(n.Settings()) {
		if i := slices.IndexFunc(statuses, func(s forward.Status) bool { return s.Name == d.ID }); i >= 0 {
			all = append(all, ownDestination{d, d.digest, statuses[i]})
		}
	}
	return all, nil
}

type testQuestion struct {
	ID            string `json:"id"`
	MayRunProgram bool   `json:"may_run_program,omitempty"`
}

type ownTrial struct {
	forward.Trial
	Digest string `json:"digest,omitempty"` // empty if nothing was sent
}

// test sends a sample as "testudo alerts test" does.
func (n Node) test(ctx context.Context, q testQuestion) (t ownTrial, _ error) {
	cfg := n.Settings()
	built, err := n.Build(cfg)
	if err != nil {
		return t, err
	}
	built = slices.DeleteFunc(forward.Numbered(built), func(d forward.Destination) bool { return d.Name != q.ID })
	described := withID(cfg, q.ID)
	if len(built) != 1 || described == nil {
		t.Error = lacksIt
		return t, nil
	}
	if runs := built[0].RunsProgram; runs != nil && runs() && !q.MayRunProgram {
		t.Error = "nothing was sent, because that would run a program; test it with the command on the master's machine"
		return t, nil
	}
	sample, err := forward.NewSample(cfg, SampleLevel)
	if err != nil {
		return t, err
	}

	ctx, cancel := context.WithTimeout(ctx, trialTime)
	defer cancel()
	t = ownTrial{forward.Try(ctx, built, sample)[0], described.digest}
	if t.OK {
		n.Pool().Accept(forward.Receipt{Destination: q.ID})
	} else if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		t.Error = fmt.Sprintf("no answer came within %v; check the address, and the firewalls on the way", trialTime)
	}
	return t, nil
}

package searchapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/inbox"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/installation/errcode"
)

// Command searches the cluster's alerts for a local program.
var Command = operator.Command[Request, Reply]{Name: "t_alerts", OnWorker: operator.Answered}

// Reply is the answer to Command. One of its members is set.
type Reply struct {
	Answer  *Answer  `json:"answer,omitempty"`
	Refusal *Refusal `json:"refusal,omitempty"`
}

// Operator returns the user who has access to a node's socket or files, and so to all alerts.
func Operator() alertsearch.User { return alertsearch.User{Name: "(local)", Permissions: rbac.All()} }

// Handle answers Command.
func (s *Service) Handle(ctx context.Context, payload []byte) ([]byte, error) {
	var r Request
	if err := json.Unmarshal(payload, &r); err != nil {
		return nil, fmt.Errorf("read the request: %w", err)
	}
	a, err := s.Run(ctx, Operator(), r)
	refusal, isRefused := errors.AsType[*Refusal](err)
	if err != nil && !isRefused {
		return nil, err
	}
	return Encode(Reply{a, refusal}, "")
}

// OfStore returns a Service that searches only the files of one node, which needn't be running.
// whyAlone says why other nodes are missing; it is empty if there are none.
func OfStore(store *alertsearch.Store, node, whyAlone string, coverage alertsearch.Coverage) *Service {
	own := alertsearch.Functions{
		Store:    store,
		Nodes:    func() []alertsearch.Node { return []alertsearch.Node{{Name: node, Connected: true, Testudo: true}} },
		Coverage: func(context.Context) alertsearch.Coverage { return coverage },
	}
	cluster := alertsearch.NewCluster(alertsearch.ClusterConfig{Node: node, Calls: directCalls(own.Functions())})
	s := &Service{cluster: cluster, node: node}
	if whyAlone != "" {
		s.unasked = []alertsearch.Gap{{Reason: whyAlone}}
	}
	return s
}

// directCalls runs functions in this process.
type directCalls []dapi.Function

// Call implements dapi.Caller.
func (functions directCalls) Call(ctx context.Context, r *dapi.Request) (a dapi.Answer) {
	err := fmt.Errorf("there is no function %s", r.Function.Key())
	if r.Function.Module == inbox.Module {
		err = errcode.New(errcode.NoInbox, "only the master has it, and this search reads one home's files")
	}
	for _, f := range functions {
		if f.Key() == r.Function.Key() {
			a.Result, err = f.Run(ctx, &dapi.Call{User: r.User, Permissions: r.Permissions}, r.Args.JSON())
		}
	}
	a.Err = errcode.From(err)
	return a
}

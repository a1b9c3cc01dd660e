package nodeinfo

import (
	"context"
	"encoding/json"

	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
)

// Worker answers the commands of this package on a worker. It forwards all but get_hash
// to the master.
type Worker struct {
	hashes   hashes
	requests requestGroup
	calls    fanout.Worker
}

// NewWorker returns a Worker. It has no master until Offer gives it a session.
func NewWorker(cfg WorkerConfig) *Worker { return &Worker{hashes: hashes{cfg.Tree, cfg.Items}} }

// Offer implements member.Exchange.
func (w *Worker) Offer(s *session.Session, _ *session.Mux) func(context.Context) {
	return w.calls.Track(s)
}

// ask forwards a command to the master and returns the answer. The error is an
// *errcode.Error, also if the worker isn't connected.
func (w *Worker) ask(ctx context.Context, command string, argument []byte) ([]byte, error) {
	s := w.calls.Master()
	if s == nil {
		return nil, errcode.New(errcode.NotConnected, nil)
	}
	q := requestKey{s, command, string(argument)}
	if len(argument) > maxCachedArgument { // a long argument is unlikely to repeat, so send it as its own request
		return q.request(ctx)
	}
	return w.requests.ask(ctx, q)
}

// GetNodes returns the master's answer to get_nodes. The error is an *errcode.Error.
func (w *Worker) GetNodes(ctx context.Context, filter []byte) ([]byte, error) {
	return w.ask(ctx, cmdNodes, filter)
}

// GetHealth returns the master's answer to get_health. The error is an *errcode.Error.
func (w *Worker) GetHealth(ctx context.Context, filter []byte) ([]byte, error) {
	return w.ask(ctx, cmdHealth, filter)
}

// GetHash answers get_hash from this node's own files.
func (w *Worker) GetHash(ctx context.Context) ([]byte, error) { return w.hashes.answer(ctx) }

// Nodes asks the master for the result of Master.Nodes.
func (w *Worker) Nodes(ctx context.Context, f NodeFilter) ([]Node, int, error) {
	argument, err := f.JSON()
	if err != nil {
		return nil, 0, err
	}
	answer, err := w.GetNodes(ctx, argument)
	if err != nil {
		return nil, 0, err
	}
	return ParseNodes(answer)
}

// List asks the master for the result of Master.List.
func (w *Worker) List(ctx context.Context, f NodeFilter) (items []json.RawMessage, total int, err error) {
	argument, err := f.JSON()
	if err != nil {
		return nil, 0, err
	}
	answer, err := w.GetNodes(ctx, argument)
	if err != nil {
		return nil, 0, err
	}
	var nodes struct {
		Items []json.RawMessage `json:"items"`
		Total int               `json:"totalItems"`
	}
	if err := json.Unmarshal(answer, &nodes); err != nil {
		return nil, 0, errcode.Wrap(errcode.NotJSON, nil, err)
	}
	return nodes.Items, nodes.Total, nil
}

// Names asks the master for the result of Master.Names.
func (w *Worker) Names(ctx context.Context) ([]string, error) {
	nodes, _, err := w.Nodes(ctx, NodeFilter{Select: []string{"name"}})
	names := make([]string, len(nodes))
	for i := range nodes {
		names[i] = nodes[i].Name
	}
	return names, err
}

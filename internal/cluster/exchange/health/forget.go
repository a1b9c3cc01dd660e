package health

import (
	"context"
	"encoding/json"
	"time"

	"testudo/internal/cluster/transport/operator"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/identity"
)

// ForgetCommand makes a master revoke a node's identity, and delete its records of the node. A
// node with the shared key must be disconnected. The argument is the node's name.
var ForgetCommand = operator.Command[string, ForgetResult]{Name: "t_forget", OnWorker: operator.Relayed}

// Outcome says whether a node was forgotten, or why not.
type Outcome string

// Outcomes of ForgetCommand.
const (
	Forgotten      Outcome = "forgotten"
	StillConnected Outcome = "connected"
	IsMaster       Outcome = "master"
	NoSuchNode     Outcome = "unknown"
	Unsupported    Outcome = "unsupported" // the node or its master doesn't know the command
)

// ForgetResult is the answer to ForgetCommand.
type ForgetResult struct {
	Node    string        `json:"node"`
	Outcome Outcome       `json:"outcome"`
	Revoked identity.Role `json:"revoked,omitempty"` // the role in the node's identity, if it had one
	Absent  []string      `json:"absent,omitempty"`  // the disconnected workers; set only for NoSuchNode
	Alerts  []Period      `json:"alerts,omitempty"`  // the alerts that no other node has
}

// Period is the time from a first to a last alert.
type Period struct {
	From  time.Time `json:"from,omitzero"` // zero if unknown
	Until time.Time `json:"until"`
}

// Forget answers ForgetCommand.
func (m *Master) Forget(ctx context.Context, payload []byte) ([]byte, error) {
	name, err := parseName(payload)
	if err != nil {
		return nil, err
	}
	result, err := m.ForgetNode(ctx, name)
	if err != nil {
		return nil, err
	}
	return json.Marshal(result)
}

// ForgetNode revokes a node's identity, and deletes the master's records of the node.
func (m *Master) ForgetNode(ctx context.Context, name string) (result ForgetResult, err error) {
	result = ForgetResult{Node: name, Outcome: IsMaster}
	if name == m.name {
		return result, nil
	}
	if m.cfg.Revoke != nil {
		if result.Revoked, err = m.cfg.Revoke(ctx, name); err != nil {
			return result, err
		}
	}
	if result.Outcome, err = m.cfg.Forget(ctx, name); err != nil {
		return result, err
	}
	if result.Revoked != "" { // a node that has never connected has no other records
		result.Outcome = Forgotten
	}
	if result.Outcome == Forgotten && m.cfg.GoneWith != nil {
		result.Alerts = m.cfg.GoneWith(name)
	}
	if result.Outcome == NoSuchNode {
		for _, d := range m.cfg.Registry().Absent() {
			result.Absent = append(result.Absent, d.Name)
		}
	}
	return result, nil
}

// Forget passes ForgetCommand on to the master.
func (w *Worker) Forget(ctx context.Context, payload []byte) ([]byte, error) {
	name, err := parseName(payload)
	if err != nil {
		return nil, err
	}
	s := w.calls.Master()
	if s == nil {
		return nil, errcode.New(errcode.NotConnected, nil)
	}
	if s.PeerIsTestudo() {
		return s.Request(ctx, ForgetCommand.Name, payload)
	}
	return json.Marshal(ForgetResult{Node: name, Outcome: Unsupported})
}

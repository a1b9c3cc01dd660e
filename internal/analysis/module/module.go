// Package module defines the interfaces and helpers shared by the decoders of messages from
// agents' modules. Modules send these messages instead of log lines: changed files,
// inventory, results of policies and more (docs/reference/modules.md). Each subpackage decodes one
// kind.
package module

import (
	"context"
	"log/slog"

	"testudo/internal/analysis/event"
	"testudo/internal/installation/layout"
)

// Decoder decodes the messages of one kind. Each analysis worker has its own decoders,
// and gets all messages of its agents in order. So a decoder can reuse buffers and keep
// state about agents without locking.
type Decoder interface {
	// Decode stores the message in the agent's database, and sets the event's decoder and
	// fields. It may also replace the event's texts. toRules reports whether the event goes
	// on to the rules. err describes a malformed message or a failed request, and is
	// independent of toRules.
	Decode(ctx context.Context, e *event.Event) (toRules bool, err error)
}

// Env connects a decoder to the rest of the node.
type Env struct {
	Database Database
	Sender   Sender
	Policies Policies // may be nil
	Log      *slog.Logger
	// WaitMemory, if set, waits for what an agent's previous node remembers outside the Database.
	WaitMemory func(agentID string)
}

// Policies knows whether the stored results of an agent's policies are current, which they may not
// be after a move (see package datamove). Call it only after a request to the Database
// for the same message, because that waits for the agent's data.
type Policies interface {
	// Check reports whether a result is a change, or repeats a result that another node has received. If
	// both are false, the stored result decides. turnsFailed means that only the new result is a failure.
	Check(agentID, policyID string, check int, turnsFailed bool) (isNews, isRepeat bool)
	// Summary is like Check, for the summary of a scan.
	Summary(agentID, policyID string, isFirst, isForced bool) (isNews, isRepeat bool)
	// DumpEnded notes the end of a dump, and whether a summary of the policy is stored.
	DumpEnded(agentID, policyID string, hasSummary bool)
	// Compared notes whether the stored results match the stored summary.
	Compared(agentID, policyID string, matches bool)
	// Listed notes the agent's policies.
	Listed(agentID string, listed map[string]bool)
}

// Database takes requests in the wazuh-db protocol, such as "agent 001 sca query 7".
type Database interface {
	// Query returns the complete reply to a request, "ok ..." or "err ...". The request
	// runs after all requests that were posted for the same agent.
	Query(ctx context.Context, request string) (answer string, err error)
	// Post queues a request whose reply isn't needed. It blocks while the queue is full.
	// If the database refuses the request, the implementation logs that.
	Post(ctx context.Context, request string) error
}

// Sender sends messages to other services of the node.
type Sender interface {
	// Send frames a message as the socket requires, and sends it. It blocks for a few
	// seconds at most. If the message can't be delivered, the implementation logs that.
	Send(to Socket, message string)
}

// Socket is the path of a local socket, relative to the home.
type Socket string

// The sockets to which the analysis sends messages.
const (
	AgentQueue     Socket = layout.AgentResponseSocket // active responses and other messages for agents
	ExecQueue      Socket = layout.ExecSocket          // active responses for this node
	DumpQueue      Socket = layout.PolicyRequestSocket // requests for an agent's policy results
	LocalDumpQueue Socket = "queue/alerts/cfgaq"       // requests for this node's policy results
	SyscheckSocket Socket = "queue/sockets/syscheck"   // this node's file integrity daemon
	ModulesSocket  Socket = "queue/sockets/wmodules"   // this node's inventory module
	UpgradeSocket  Socket = layout.UpgradeSocket       // the module that upgrades agents
)

// Type is the type of all built-in decoders. It selects the rules below the root rule
// of the category "ossec".
const Type = "ossec"

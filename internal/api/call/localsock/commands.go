package localsock

import (
	"context"

	"testudo/internal/cluster/transport/operator"
	"testudo/internal/installation/errcode"
)

// Commands holds a node's handlers for the commands of the local socket. If a handler
// is nil, its command is rejected as unknown. A handler may keep its payload, and its
// ctx is cancelled when the client disconnects. Errors are sent as JSON
// (docs/internals/wire.md#errors), except that a session.PlainError is sent as text.
type Commands struct {
	// Config, Nodes, Health and Hash handle the commands get_config, get_nodes,
	// get_health and get_hash. Config and Hash must not block, because they run on the
	// goroutine that reads the client's requests. On a master, the same applies to
	// Nodes and Health.
	Config        func() ([]byte, error)
	Nodes, Health func(ctx context.Context, payload []byte) ([]byte, error)
	Hash          func(ctx context.Context) ([]byte, error)
	// Status returns the JSON of /status, for Testudo's own clients.
	Status func() ([]byte, error)
	// Operator handles the commands of Testudo's own clients (docs/internals/local-socket.md). On both
	// master and worker, the request is acknowledged first, and the answer follows in a
	// control_res message.
	Operator operator.Handlers
	// DAPI handles a request to the distributed API. It passes the answer, in one or
	// more pieces, to the "take" callback, which sends it to the client.
	DAPI func(ctx context.Context, client string, request []byte, take func(answer ...[]byte) error) error
	// Forward is like DAPI, but passes the request to the named node. It is nil on a
	// worker.
	Forward func(ctx context.Context, client, node string, request []byte, take func(answer ...[]byte) error) error
	// Known reports whether Forward can reach a node. It is nil on a worker.
	Known func(node string) bool
	// Sync sends a request to a daemon on the master. It is nil on a master.
	Sync func(ctx context.Context, client string, request []byte) ([]byte, error)
	// Reload asks the analysis to reload its ruleset, without waiting for it. It is nil on a
	// master.
	Reload func() error
	// Relayed means that the Nodes and Health handlers get their answers from the
	// master, as they do on a worker. The client then first receives an
	// acknowledgement, and later the answer in a control_res message.
	Relayed bool
	// Connected returns error 3023 if a worker has no master. It is nil on a master.
	Connected func() error
	// StandsIn reports whether a worker answers a dapi request without its master. It may be nil.
	StandsIn func(request []byte) bool
}

// The names of the queries that Commands.Nodes, Health and Status answer.
const (
	GetNodes  = "get_nodes"
	GetHealth = "get_health"
	GetStatus = "t_status"
)

// The other command names (docs/internals/local-socket.md).
const (
	cmdConfig  = "get_config"
	cmdHash    = "get_hash"
	cmdDAPI    = "dapi"
	cmdForward = "dapi_fwd"
	cmdSync    = "sendsync"
	cmdAsync   = "sendasync"
	cmdReload  = "sendrreload"
	cmdFile    = "send_file"
	cmdEcho    = "echo-c"

	cmdAPIResult     = "dapi_res"
	cmdAPIError      = "dapi_err"
	cmdControlResult = "control_res"
	cmdFileResult    = "send_f_res"

	cmdNewString    = "new_str"
	cmdStringUpdate = "str_upd"
	cmdStringError  = "err_str"

	nameOK   = "ok"
	nameErr  = "err"
	nameEcho = "ok-m"
)

// Texts with which a node acknowledges requests. Wazuh's clients depend on the exact
// words.
const (
	textRelayed   = "Sent request to master node"
	textQueued    = "Added request to API requests queue"
	textForwarded = "Request forwarded to worker node"
	textSync      = "Added request to sendsync requests queue"
	textNoWorkers = "There are no connected worker nodes" // sent by old masters for an empty result
)

// errBusy returns the error for a client that has too many open requests.
func errBusy() error {
	return errcode.New(errcode.Busy, "requests of this client")
}

package result

import "testudo/internal/installation/errcode"

// Origin identifies the node on which a function ran, for use in error answers.
type Origin struct {
	// Node is the name of the node.
	Node string
	// Readable reports whether the user may see the node's name, which requires the
	// `cluster:read` permission on the node.
	Readable bool
}

// UnknownNode replaces the name of a node that the user may not see.
const UnknownNode = "unknown-node"

// logFile is the log path in Wazuh's error answers. "WAZUH_HOME" is sent literally, not
// replaced by the directory.
const logFile = "WAZUH_HOME/logs/cluster.log"

// Blame converts a function's error into the error that is sent to the client, and
// names this node in its `dapi_errors` member
// (docs/internals/dapi.md#errors-and-merging). An error forwarded from another node
// keeps its own `dapi_errors`.
//
// An *errcode.Error keeps its class and code. Any other error becomes a generic error
// 1000, because its text may contain details that the user must not see. So does an
// error 1000 that has no extra message.
func (o Origin) Blame(err error) *errcode.Error {
	node := UnknownNode
	if o.Readable {
		node = o.Node
	}
	e, numbered := errcode.As(err)
	if !numbered || e.Code == errcode.Unspecified && e.Extra == nil && len(e.NodeErrors) == 0 {
		entry := map[string]any{"error": "Wazuh Internal Error. See log for more detail"}
		return &errcode.Error{Code: errcode.Unspecified, Class: errcode.ClassInternal,
			NodeErrors: map[string]any{node: entry}, Err: err}
	}
	blamed := *e
	blamed.Err = err
	if len(e.NodeErrors) > 0 {
		return &blamed
	}
	entry := map[string]any{"error": e.Message()}
	if e.Class == errcode.ClassInternal || e.Class == errcode.ClassCluster {
		entry["logfile"] = logFile
	}
	blamed.NodeErrors = map[string]any{node: entry}
	return &blamed
}

// Package dapi implements the distributed API, which routes a function call to the right
// nodes and merges their answers. It is compatible with Wazuh's: a program may send its
// request to any node (docs/internals/dapi.md).
//
// Start with call.go, which follows a call from the request to the answer. It uses:
//
//   - request.go to decode and encode requests;
//   - plan.go to choose the nodes for a request;
//   - run.go to run a function on this node, with registry.go (the table of functions)
//     and ready.go (the daemons that a function needs);
//   - own.go for requests of the HTTP API;
//   - link.go to ask another node, and serve.go to answer one;
//   - dialect.go for nodes of other releases, and secrets.go to mask passwords;
//   - queue.go to limit requests and answers;
//   - status.go for the log, the metrics and /status.
//
// The asker of a request is the node that sent it. All local programs together count as
// one asker, and so does each user of the HTTP API. Limits apply per asker.
//
// Arguments are never logged, because they may hold passwords.
package dapi

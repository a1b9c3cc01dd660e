// Package managerapi implements the distributed API functions that concern the local
// node (docs/internals/functions.md#nodes): daemon status, configuration, logs and statistics. It
// also implements the functions that query an agent through the node it is connected
// to.
//
// Every query to a daemon opens a new connection to the daemon's socket. Agents are
// looked up through the agent database's socket, whether Testudo or wazuh-db serves it.
// Arguments and replies are never logged, because configurations contain secrets.
package managerapi

// Package wdb implements the text protocol of the agent database's socket, queue/db/wdb
// (docs/internals/agentdb.md#the-socket). Server answers it from this node's databases. Client,
// Conn and External are its clients; a node uses External when Wazuh's wazuh-db daemon owns
// the database files.
//
// A request starts with an actor, such as "global" or "agent", which selects the
// database. A verb and its arguments follow.
package wdb

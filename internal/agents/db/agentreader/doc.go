// Package agentreader lists and counts a node's agents for CLI commands and lab tools. It
// queries the database socket, which a Testudo node or wazuh-db serves
// (docs/internals/agentdb.md#the-socket). If no process serves the socket, it reads the database file.
// To send other commands, use a [wdb.Conn].
package agentreader

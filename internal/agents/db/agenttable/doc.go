// Package agenttable defines the tables of one agent's database and executes the commands
// that use them. They cover file integrity, rootcheck, configuration assessment, CIS-CAT,
// the inventory, vulnerabilities and the synchronisation with the agent
// (docs/internals/agentdb.md#the-actor-agent). It writes each [Version] from 13 to 16 as Wazuh does.
//
// The package knows SQL and the grammar of the commands. The caller owns files,
// transactions and concurrency. Every statement is built from constants and stays
// prepared on its connection; an agent's text is only ever bound to parameters.
package agenttable

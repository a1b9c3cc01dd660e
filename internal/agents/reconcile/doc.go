// Package reconcile keeps the agent database in step with the node's files
// (docs/agents.md#the-database-follows-the-files). Exactly the agents in
// etc/client.keys have a row, the group table lists the directories in etc/shared, and
// agent 0 describes this node.
//
// It periodically compares the database with the files and fixes the differences.
// Change notifications only make it compare sooner.
//
// Rows follow the files immediately, with one exception. On a master, the registrar
// removes an agent's key and then deletes the row itself. After its first comparison, a
// master therefore deletes an agent only when it has been without a key for Grace.
//
// Deleting a row also deletes the agent's data for good. If client.keys looks damaged
// (missing, empty, truncated, or lacking more than half of the agents), deletions are
// therefore held back; see holdTime.
package reconcile

// Package inventoryindex keeps the indices wazuh-states-inventory-* equal to the agents'
// databases (docs/internals/agent-tables.md#the-inventory-in-the-indexer). It keeps
// wazuh-states-vulnerabilities-* equal to the findings of a [Scanner] in the same way.
//
// It queues no changes. A change only marks the agent's table, and a later round compares
// that table with the agent's documents. All tables are also compared after a start, in a
// new index, and once a day, so a lost mark only causes a delay.
//
// A node writes the documents of the agents whose last connection it had. Any node deletes
// the documents of an agent that both it and the master lack.
package inventoryindex

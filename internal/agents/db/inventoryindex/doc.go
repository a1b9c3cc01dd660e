// Package inventoryindex keeps the indices wazuh-states-inventory-* equal to the agents'
// databases (docs/internals/agentdb.md#the-inventory-in-the-indexer). It keeps
// wazuh-states-vulnerabilities-* equal to the findings of a [Scanner] in the same way.
//
// It queues no changes. A change only marks the agent's table, and a later round compares
// that table with the agent's documents. All tables are also compared after a start, in a
// new index, and once a day, so a lost mark only causes a delay.
//
// Once a second, a round takes up to 100 agents with changes and 50 others, four at a time. It
// builds the documents of each marked table, and skips the table if the index is known to match
// their hash. Otherwise it refreshes the index, so that all earlier writes are visible, and writes
// the differences. It lists the agent's documents with search_after by _seq_no, because sorting
// by _id would load all ids into the indexer's heap. Findings come last in a round, which starts
// their comparisons for 3 s. They pause while the analysis is busy.
//
// A node writes the documents of the agents whose last connection it had, and only the master
// writes those of agent 000. A stale table changes no document. Any node deletes the documents
// of an agent that both it and the master lack. A worker asks its master, which may be a Wazuh
// node, which agents are its own or removed.
package inventoryindex

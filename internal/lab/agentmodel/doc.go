// Package agentmodel simulates the data of an agent's modules: its monitored files, its
// inventory and the results of a security policy. It generates the messages that report
// and synchronise this data (docs/modules.md), and compares it with a node's database.
//
// All data derives from a seed, so benchmarks can give two nodes the same input.
package agentmodel

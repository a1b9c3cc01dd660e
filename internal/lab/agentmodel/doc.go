// Package agentmodel simulates an agent's monitored files, inventory and security policy
// results. It generates the messages that report and synchronise this data
// (docs/reference/modules.md), and compares it with a node's database. A Script times such
// messages for a whole fleet.
//
// All data derives from a seed, so benchmarks can give two nodes the same input.
package agentmodel

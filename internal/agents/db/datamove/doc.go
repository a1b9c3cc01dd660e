// Package datamove keeps an agent's data right when the agent moves between nodes (docs/agents.md#after-a-move). It runs
// only if the listener, the analysis and the database are all embedded.
//
// A stay is the time that an agent spends at one node. The node of the latest stay answers for the agent's data. When
// a stay begins, the node takes the data over from the node of the previous stay, and asks the agent for the rest. Until
// the data is current, answers name the agent as a gap.
//
// docs/internals/formats.md#agents-stays has the file, and
// docs/internals/extensions.md#an-agents-data the messages between nodes.
//
// # Stale data
//
// The data has 19 parts: policies, rootcheck, CIS-CAT, files, registry keys, registry values, and the 13 tables of the
// inventory. A part is stale if the node may have missed a change, and otherwise current. Files and JSON say "doubt"
// and "in_doubt" for stale.
//
// An agent numbers all its messages, whichever node they go to. A node records the last number of each stay. If the
// next connection doesn't continue that number exactly, all parts are stale. This test needs no master and no clock, and
// also reveals a stay at a Wazuh node.
//
// A part also becomes stale after any failed integrity check, so the node restarts a synchronisation that breaks off.
// All parts are stale once another node has asked for them. While a node is absent, the data of the agents that lost
// their connection in the last 15 minutes is stale too, because they may be at that node.
//
// A stale part becomes current in these cases:
//
//   - It is taken from a copy in which it was current, and the new connection continues that copy's stay.
//   - For rootcheck and CIS-CAT, the same holds after a gap, if no whole stay can be missing: the gap is one message, or
//     the same nodes have been connected since that stay and all support the handover. A finding that was lost with the
//     connection then goes unnoticed until the next scan.
//   - The agent has only just begun to count, and no node has a copy, so there is no earlier data.
//   - Its rows have the agent's checksums, or a whole scan has arrived.
//   - The agent has sent the differing rows three times, because a row that the database refuses never matches. Failed
//     checks then don't make the part stale until it has matched again.
//   - It is empty, and either its module is disabled (settings.go) or 25 hours have passed.
//
// # The handover
//
//  1. The new node asks all nodes for their copies, for up to 256 agents at once.
//  2. A node answers "busy" while the agent is connected there, or has events that aren't analysed. The new node asks
//     again.
//  3. The new node fetches the copies that are newer than its own, two agents at a time, and replaces its parts in one
//     transaction. The last logs of check_diff and the agent's port scans come with them.
//
// The earlier node keeps its copy. A copy above 64 MiB is fetched without its files. If a fetch times out, the other
// fetches from that node are postponed.
//
// The agent's reports wait for the handover, until five seconds after its arrival at most. That holds up the other
// events of their analysis worker, so all these waits together get 5 s in each 20 s.
//
// A copy never replaces a part that has got a report during the new stay. For the other parts, the new node asks again
// at least every 30 s while a node is absent.
//
// # Alerts
//
// After a handover, each event is compared with the same values as on the previous node. The agent itself finds the
// changes of files and inventory, and a synchronisation raises no alert. For stale parts, these rules apply:
//
//   - A policy check's result that no node has asked for always raises its alert, because agents send only changes.
//   - The results in a dump and the dump's summary raise none, unless a stored result turns into "failed", or the agent
//     has restarted.
//   - A change that overtakes a dump raises its alert in the next dump, which the scan's summary triggers.
//   - Rootcheck findings, logs for check_diff and port scans are compared with this node's last value. So an alert of the
//     lost stay may repeat. A return to that value raises no alert, nor does the first log for check_diff.
//
// # Wazuh nodes
//
// They neither give nor take copies, and a Wazuh master relays none. Their own answers have no age, and name no stale
// data.
package datamove

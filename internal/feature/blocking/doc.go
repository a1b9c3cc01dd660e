// Package blocking keeps the blocks in force that users have placed on agents
// (docs/reference/active-response.md#blocks-by-hand). The [Master] compares the blocks with what each
// agent has confirmed, and decides on all commands. Each [Node] passes commands to its agents, and
// collects their answers for the master. Package block describes what an agent can do, and how it
// answers.
//
// # A round
//
// While there are blocks, the master runs a round every 2 s, or every 10 s beyond 1,000 agents, and
// before it answers a user:
//
//  1. It asks each node for the sessions and reports of its agents
//     (docs/internals/extensions.md#commands-for-blocks).
//  2. It commits the reports and the due commands to [Table]
//     (docs/internals/formats.md#the-table-of-blocks), so that any later master knows what to
//     lift.
//  3. It sends the commands.
//
// # Commands
//
// The master sends the longest timeout that outlasts the block by at most a minute. It renews the block
// as soon as one timeout can reach the block's end, or when two thirds of the timeout have passed. It
// repeats an unanswered command after 10 s, and then less often, down to every five minutes.
//
// An agent runs only the commands in its ar.conf. Those for blocks aren't in the copy that comes with
// its groups' files: a change of these files restarts every agent, which then skips the log lines of
// those seconds. So a node sends the master's ar.conf with the lines for blocks ahead of its commands.
// That also repairs a copy that an earlier transfer has left incomplete.
//
// # Proofs
//
// The proof of a block is the agent's line "Ended". The line "Aborted" only prolongs an earlier proof;
// without one, the master lifts the agent's entry and blocks again. A "delete" ends the proof, whoever
// has caused it.
//
// # Restarts
//
// An agent ends its blocks when it restarts or reloads. So a proof counts only in its session: the
// node's run, the agent's connection, and the number of restarts that the node has seen. In a new
// session the master repeats the command.
//
// An agent of 4.14 keeps its connection during a reload. So its node asks it for "logcollector
// getstate" every 30 s, and counts each change of the start time as a restart. The first probe runs as
// soon as the agent connects; if that probe fails, the first answer counts as a restart too.
//
// A node expects a reload when it has sent new shared files, or reads a line of the agent's program for
// restarts. It then counts one restart at once and a second one after 15 s, because the old process may
// still take a command.
package blocking

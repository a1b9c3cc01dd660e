// Package refusalwatch raises the conditions about refused machines for the whole cluster, and keeps two machines
// with one key from staying at two nodes (docs/reference/agents.md#refused-machines). Package refusals counts and
// judges the refusals; this package connects the nodes
// (docs/internals/extensions.md#refused-machines-and-clones). It stores nothing.
//
// The master asks all nodes in rounds. A node also asks for the holder of a key at each new connection, unless many
// agents connect at once. A worker that the master hasn't asked for 10 s raises the conditions for its own refusals.
//
// # Finding a clone at its connection
//
// An agent numbers all its messages in order, and a clone counts on from the number at which it was copied. So a node
// refuses a connection at once if its first number isn't above the holder's last one. It also does so if the holder has
// sent a message since the node refused the same address.
//
// A clone that has sent more messages in its life than the first machine passes this test, because it looks like an
// agent that has moved. The rounds find such a clone within about 40 s. A clone that got in only because more than ten
// agents connected in that second is found within about 4 s.
//
// # Finding a clone in the rounds
//
// An agent that arrives at another node than before is a suspect, until it has only one connection. Two connections
// prove nothing, because the earlier one may be half-open, or may still deliver the messages that the agent sent
// before it left. The earlier connection belongs to another machine if it gets a message while both exist, and
//
//   - that message's number isn't lower than the later connection's first, or
//   - both have existed for more than 30 s.
//
// A connection doesn't count while its node is behind with reading it, sends it away, or has seen it close. If the
// order of the two connections is uncertain, each must pass the test against the other. A single node applies the same
// test before it reports a refused connection as a clone.
//
// # Agents that move
//
// A machine on TCP wins over one on UDP. An agent that only moves isn't refused, even if its old connection is
// half-open. It waits for up to connection_overtake_time if it returns to the node that still has that connection, if
// a crash has reset its counter of messages, or if it has a clone with the same address, as behind a load balancer.
package refusalwatch

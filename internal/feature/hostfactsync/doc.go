// Package hostfactsync gives the master the facts of all nodes' agents; see package hostfacts. The
// master keeps a copy of each agent's facts in memory, and asks the workers for their changes before
// each answer (docs/internals/extensions.md#facts-of-hosts). A new master copies them again.
// While scanning is on, the master also copies the software every 10 to 70 s, ahead of the questions.
//
// The master asks only the node at which it lists an agent, so a worker can't add agents to an answer.
// While that list lags behind a move, the previous node answers that the facts are stale. A copy
// belongs to the agent's key, so the next agent with the same id doesn't get it.
//
// A slow worker delays a question only briefly. The question asks for no further page after 4 s, and
// the next question goes on from there. A worker whose last request has failed must first answer an
// empty request within 0.5 s.
package hostfactsync

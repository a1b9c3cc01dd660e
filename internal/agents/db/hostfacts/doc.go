// Package hostfacts keeps the facts that are asked of the whole fleet in memory: each agent's system,
// packages, listening ports and policy results. Opening thousands of databases for each question would
// take too long. Nothing is stored, so a node reads the facts again after a restart. Package
// hostfactsync copies them to the master.
//
// # Reading
//
// A question needs one topic of each agent: its software, its ports or its checks. The [Catalogue]
// reads a topic at the first question about it, or when scanning is turned on, and drops it after
// [KeepTime] without a question. It reads a closed database through a connection of its own, so the
// files of busy agents stay open.
//
// Every write to an agent's database marks the agent's topics as changed, except an integrity check
// that matches and deletes nothing. The Catalogue reads the software again after a second without
// further changes. It waits five seconds during a synchronisation and for the other topics, and a
// minute at most. A question doesn't wait for that: it reads changed databases itself, for up to
// [Patience]. A sweep every 5 s, or less often in a large fleet, finds deleted files and agents that
// have left.
//
// While scanning is on, an agent's first inventory is [Unread] until that second of silence has passed.
// The first scan then gets the same facts as the first answer, so each change that a user makes after
// seeing the answer raises its alerts.
//
// # Gaps
//
// A [Gap] says why an agent's facts are missing or may be wrong:
//
//   - [NeverConnected]: the master lists no node for the agent, also in the seconds until a worker
//     reports its first connection. The entry has no facts.
//   - [NotReported]: the agent has sent neither rows nor a checksum; Windows needs no packages. The
//     entry has the system, if that is known.
//   - [Unread]: reading or copying takes longer than a question waits. The entry has the last known
//     facts.
//   - [Unreadable]: the database fails, and each sweep retries. The entry has the last known facts.
//   - [Stale]: the data is stale; or a synchronisation, an old
//     agent's scan or a policy's results are unfinished; or the database has only changes, without a
//     system or a checksum. For the scanner, facts are also stale within a second of a change. The
//     entry has the present rows, or the last known facts.
//   - [Oversized]: a topic exceeds [MaxItems], [MaxHostBytes] or [MaxTextBytes], the database has
//     reached agentdb.file_bytes, or the master's copies from the agent's worker take about 1 GiB. The
//     entry has the rows that fit.
//   - [NodeAbsent]: the agent's node isn't connected, or doesn't reply. The entry has this master's
//     last copy.
//   - [NodeUnable]: the agent's node runs Wazuh or an external database. The entry has no facts.
//   - [Elsewhere]: a worker answers alone, and the agent isn't its own. The entry has no facts.
package hostfacts

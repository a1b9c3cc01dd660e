// Package alertsearch searches the alerts of all nodes, for the web UI, the commands and the API
// (docs/reference/search.md).
//
// Alerts stay in the files of the node that raised them. Every node has a Store, which searches these
// files, and offers it to other nodes as functions of the distributed API (functions.go;
// docs/internals/extensions.md#searches-of-alerts). A Cluster asks all nodes and merges their
// answers. Package alertquery parses and matches queries, and package alertindex reads the files.
//
// # Jobs
//
// A search is a job on each node, named by its request and the user's permissions. A request starts the
// job or joins it, and returns after a second with what the job has found so far. The asking node repeats
// the request until all nodes are done.
//
// A job pauses two seconds after its last request, and is dropped after a minute. So the asking node keeps
// no state, a load balancer may send each repeat to another node, and a search is cancelled by not
// repeating it. Users with the same permissions share a finished answer for two seconds.
//
// # Scanning a block
//
// For each line of a block, a condition is No, Maybe or Yes (scanner.go). The scanner decides the cheap
// conditions first:
//
//  1. Rules and levels rule out whole kinds of lines (kinds.go).
//  2. The index's columns decide conditions on the time and the agent.
//  3. The Bloom filter makes each other condition No or Maybe.
//  4. The index's values decide the conditions on their fields, once for each list of values.
//
// The scanner inflates a block only if a line is still Maybe, or if the index lacks a counted value. It
// withholds other agents' data before it matches or counts a line (withhold.go). Up to four goroutines
// take the blocks, the newest first.
//
// A search for level 7 and above reads excerpts of the index from memory; see alertindex.ExcerptCache. A
// search by groups of agents, and every search of a limited user, reads whole records instead, because its
// notes on agents with unknown groups concern alerts of all levels (former.go).
//
// # Merging
//
// Each node reports only its top groups and values. Whether a group is rare or new depends on the other
// nodes, so a node reports its top groups for each possible outcome. If a reported item is missing from
// another node's list, the Cluster asks all nodes for that item, so that the sums are exact.
//
// Rows are ordered by time, node and position, and a cursor holds these three values of the last row.
// Alerts aren't written in the order of their times, so the cursor of Follow holds a position in each
// node's files instead.
//
// # The bucket and the indexer
//
// Once the nodes are done, the master searches the Bucket for the alerts that they lack (bucketround.go).
// The Indexer then adds the rest from OpenSearch (fallback.go). For that, each node reports exactly where
// its files begin, and leaves out earlier matches if it has deleted files. Repeats of a request join the
// search of the indexer, which is cancelled five seconds after the last one.
//
// # Titles of groups
//
// A group's title has the words that the descriptions of all its alerts share, but the index has no
// descriptions. So a node notes the places of each rule's first matches while it counts, and then reads a
// bounded number of these lines (caption.go). The indexer lists up to 20 descriptions and one address
// instead. The Cluster keeps what the nodes' captions share.
//
// A group that is too large to compare gets its rule's description without the variables. If the node
// lacks that rule, it takes the latest alert's description, without addresses and without the values of
// that alert's fields.
//
// # Searches by state
//
// A search for open, taken or closed alerts has four steps (inbox.go, states.go):
//
//  1. The Cluster gets the inbox's version from the master. The version is part of the key of shared
//     answers, so a change shows at once.
//  2. Each node brings its inbox.GroupStates up to that version.
//  3. Each node leaves out the alerts of other states before it counts, so it never ranks or sends closed
//     groups.
//  4. The Cluster gets owners, notes and tickets for the merged groups from the master.
//
// # Rows of the inbox
//
// Rows are derived at each search, and nothing about them is stored. A search with Query.Fold has three
// steps (fold.go). Each is a job on every node, and the first two read only the index:
//
//  1. The nodes report traces of the matching high alerts (trace.go). A trace stands for the alerts of
//     one group in ten minutes that name one party, which is an address or an account. The Cluster joins
//     the traces into a burst for each host and run of alerts.
//  2. The nodes report the traces of the bursts' parties, at any level and in any state. The Cluster
//     judges which parties are rare, and links the bursts (incidents.go). That gives cuts: each is a
//     period of one host, with the number of its incident.
//  3. The nodes count groups as usual, but count the alerts in each cut apart (pieces.go). The Cluster
//     folds these pieces into rows (foldrows.go).
//
// A cut is a period because an inbox.Span can describe a period, and also the rest of the group. So
// closing a row needs no query, and later searches read no lines for it. Every step runs with the user's
// permissions, so a hidden alert neither links two hosts nor makes a party common.
//
// # Timelines
//
// The web UI's timeline of an address, an account or a host needs only ordinary searches. The first counts
// the whole period. With Query.Firsts it also returns each rule's first match, where further searches can
// begin. These searches decode no values, because each node remembers the rows of its latest addresses and
// accounts (sightings.go).
//
// # What the bucket's answers lack
//
// If the bucket can't be read, an answer has the gaps that it would have without a bucket. If the
// master has never read it since its start, every period that begins before the master's files is
// incomplete too.
//
// The master sees a cut-off member's new objects, and a former node's within its outline, when the
// folder's snapshot expires (bucketsnapshot.go). It sees a former node's objects outside its
// outline only when it reads that outline again (bucketsurvey.go). Beyond about 4,000 names,
// maxRechecks makes that take more than a week.
//
// # What links no incident
//
// Alerts that only the indexer has join no incident, and their values aren't compared. Alerts that
// only the bucket has can join an incident on their own host, but they neither begin one nor link a
// further host. Beyond maxOwnAddresses bursts on a node, the older and smaller ones don't link a
// further host by their host's own address (ownaddress.go).
//
// The beginning of a problem of the cluster stays in the rows while the node that has its end is
// away (settled.go).
package alertsearch

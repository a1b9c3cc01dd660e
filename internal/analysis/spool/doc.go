// Package spool keeps events on disk from the moment a node has read them until their alerts are written.
// Neither a crash nor a power failure loses or repeats an alert that anybody has seen.
//
// docs/reference/spool.md has the guarantees, and docs/internals/formats.md#the-spools-files the files.
//
// # Reading an event
//
// A reader of a network socket peeks (MSG_PEEK), stores the complete events, and then discards all peeked bytes.
// It keeps an incomplete event in memory, so it never peeks at the same bytes twice. Peeking gives "read" an exact
// meaning that can be checked from outside. It saves few events, because a crash also loses the sockets' buffers.
// Local programs' datagrams take another way; see inbox.go.
//
// # Storing an event
//
// Segment files are mapped into memory. [Spool.Add] copies a record into a segment, and then updates the end
// offset in its header. That needs no system call, and survives the end of the process. A segment is filled with
// zeros when it is created, and reused when all its records are finished. It has one writer at a time, so that
// a crash leaves no hole in it.
//
// Each sender has a queue in memory, with 16 bytes for each waiting event. [Open] rebuilds the queues from the
// records. Senders with a long backlog write to segments of their own, so that they don't keep other senders'
// finished events on disk. They are also throttled (pace.go), so a flood reuses a few segments, and most of its
// events are finished before a sync writes them.
//
// # Finishing an event
//
// Workers take turns among the senders, so there is no single position up to which all events are done. Analysing
// an event again wouldn't give the same output either, because the workers share counts. So the spool is a
// write-ahead log for the output itself:
//
//  1. A worker adds an event's ticket, its changes of the rules' memory and its rendered records to a batch of
//     package alertwriter.
//  2. Once all workers are idle, or after 10 ms, the alert writer calls [Spool.Commit]. A commit holds the sequence
//     numbers of the finished events, and for each output file its path, its size and the data to append. The changes
//     of the rules' memory are the output for the file memory.N. A commit with any output is synced.
//  3. The spool marks these events as finished.
//  4. The alert writer appends the data to the files.
//
// After a crash within step 2, the next start finds a wrong checksum and analyses the events again; none of their
// output has been written. After a later crash, it marks the commits' events as finished, and appends the missing
// data to each file.
//
// An active response waits for its event's commit. A destination of alerts notes each delivery in its position file
// right before the step that completes the delivery (forward.MarkSending). The indexer needs no such note, because an
// alert that is sent again has the same id.
//
// # Power failures
//
// The kernel may write any changed page at any time, so each step first syncs the data on which it relies:
//
//   - The HTTP input and POST /events answer after a sync of the segments and their directory.
//   - A commit with output follows a sync of the segments, if these hold a new position or part marker.
//   - Events are marked as finished, and their output is appended, after a sync of the commit.
//   - A checkpoint discards commits after a sync of their output files and of the segments. It runs once a second,
//     or when a commit file is full. New commits meanwhile go into the other file. After a failed sync, it writes
//     the outputs again, and keeps the commits until that succeeds (target.go).
//   - The first record of an output file follows a sync of its directories.
//
// Where an output file is short or has zeros, the next start writes the same bytes again. It does so before
// destinations check their positions, so these positions, the index and the bucket's offsets stay valid.
//
// An event with an active response, or for a cluster-wide rule, waits for its commit. In a flood, a sync for each such
// event would stall the worker. So only one in 100 ms is synced at once, and the others use [Spool.Prepare].
//
// # State outside the commit
//
// Some steps compare an event with a stored value, and then change that value: if_fts, check_diff, rootcheck, policy
// results, port scans, and the file reports of agents before 3.11. An event that is analysed again would find its own
// change. So these steps first pass the old value to event.Event.Settle. A [Memo] stores it until the event is finished,
// and returns it after a crash. The alerts of newer file reports and of the inventory don't depend on the database.
//
// A line of a local log is stored together with the position after it, under one update of the header. Package
// localfile prefers that position to its saved one, and deletes it after its next save.
//
// # Tests
//
//	testudo bench scale --rows kill --kills 100
//	TESTUDO_LONG=1 TESTUDO_KILLS=100 go test ./e2e/faults -v -timeout 1h -run TestKill_EventsAtFullLoad
//	TESTUDO_LONG=1 TESTUDO_FULL_FOR=60s go test ./e2e/faults -v -run TestFull_EventsWait
//
// The first test looks for gaps and repeats in all inputs, but trusts the node's counters for the last events before
// the kill. The second mounts a tmpfs, so it needs root.
package spool

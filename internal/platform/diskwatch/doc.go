// Package diskwatch notices file systems on which a write doesn't return, and keeps a process
// responsive meanwhile. docs/reference/disk.md#a-disk-that-hangs has the effects on a node.
//
// A goroutine that touches such a disk is stuck, and so is every goroutine that waits for its lock.
// The paths that report the fault must therefore wait for neither.
//
// # Noticing
//
// A [Watch] has one goroutine for each file system, which opens, writes and syncs a small file.
// Another goroutine counts for how many checks the same system call has lasted. A check counts as at
// most 2 s, so a paused process notices nothing.
//
// # Reporting
//
// A [Guard] runs a call that may be stuck. If the call is slow, the Guard asks for a probe, and gives
// the call up if that probe takes 0.4 s too. /status, /metrics, the health reports and the master's
// own answer in fanout.Ask use Guards. Other packages avoid the disk in their own ways:
//
//   - A goroutine writes the log. A caller waits up to 2 s for its line; after that, no caller waits
//     until the file has caught up. Only the audit log does wait.
//   - The master's request for a worker's conditions overtakes the session's other requests, and the
//     master's rounds go on while its alerts wait for the disk.
//   - A former master can't begin its next role, so it has no session. Its condition reaches the new
//     master in the election's reports (docs/internals/masters.md#members-that-nobody-reaches).
//   - One goroutine sends the acks to the agents, or dismisses the agents and reads their last events
//     into memory.
//
// # Mapped files
//
// The spool and SQLite's -shm files are mapped. A goroutine that waits in a page fault keeps its
// processor and can't be preempted, so the next garbage collection would stop the whole process.
//
// A [Gate] therefore makes a system call that waits like a write, before each store into the spool
// and before each transaction. That covers a frozen file system. MADV_POPULATE_WRITE wouldn't do,
// because it waits with the lock that mmap needs. A device that stops answering can still catch a
// goroutine in a page fault, for example on a page that is being written back.
//
// # Tests
//
// Package testkit/stall replaces the probe's file or a log with a FIFO, which needs no root. To try a
// real freeze, put a home on a loop device and run "fsfreeze -f" on it. Meanwhile force collections
// with /debug/pprof/heap?gc=1 (docs/monitoring.md#profile-a-node).
package diskwatch

// Package lifecycle runs the tasks of a node as one group. It starts them in order, stops them in
// reverse order, and stops all of them if one ends early.
//
// # Keep an idle node idle
//
// Waking the process costs more than most periodic tasks do. So a task waits in one of three ways:
//
//   - For work from another goroutine, it waits on a channel, as with package wakeup.
//   - For periodic work, it uses [WaitTick], or a pause of [Aligned]. All such tasks then wake
//     together, on whole seconds.
//   - To poll files, it also asks IsDue or Next of a filewatch.Watch, and skips unchanged files.
//
// No task dominates the remaining work. The largest parts are:
//
//   - each second, the scheduler and the runtime's monitor thread for about 25 tasks, and looking up
//     the names of the open output files;
//   - every 2 s, the master's rounds for health and lost alerts, and every 5 s that for coverage;
//   - every 4 s, the one byte that package diskwatch writes and syncs;
//   - each minute, reading the settings again, because the files that they name may have changed;
//   - every 2 minutes, the garbage collection that Go forces.
package lifecycle

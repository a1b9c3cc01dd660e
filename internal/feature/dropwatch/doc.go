// Package dropwatch asks a node's agents how many log lines they have dropped, and whether their
// settings would drop some (docs/reference/health-alerts.md#dropped-log-lines).
//
// An agent reports neither by itself: its warning "message queue is full" stays in its own log. It
// counts the dropped lines of each log, and tells them only in its answer to "logcollector getstate".
// That answer is up to 60 s old, and comes in pages of 64 KiB.
//
// Every 10 s, the [Watcher] looks for agents that have a new connection, or have sent enough events
// to fill the smallest queue. It asks them 70 s later, and passes changed counters to package
// agentdrops. There the master announces the increase, and then stores the counters. A new start time
// or a smaller counter means that the agent has begun again at zero.
//
// The Watcher asks the busiest agents first. Without a master, the alert waits. Under a Wazuh
// master, each worker announces its own agents' drops.
package dropwatch

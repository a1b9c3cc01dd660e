// Package agent defines the ids, connection states, groups and keys of agents, with
// their text forms and validation. It does no I/O of its own.
package agent

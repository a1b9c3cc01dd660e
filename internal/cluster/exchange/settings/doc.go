// Package settings makes nodes follow the master's settings
// (docs/reference/configuration.md#what-follows-the-master). The master watches its files, checks each
// change, commits it to the ledger and offers it to its followers. A follower merges its own values in,
// checks the result and installs it.
//
// # The shared form
//
// The master publishes a Set, which maps paths to contents. Its files are in their shared form, which
// package localsettings makes: they lack each node's own values, so the cluster's key never travels.
// Paths of credentials in the master's home become relative.
//
// A credential stays in the Set until it is deleted on the master, because a node's overrides may name
// it. The exception is the secrets that only a master needs; see Master.dropMastersSecrets.
//
// A master publishes a file only if its shared form has changed since the last accepted Set. So a
// failover changes nothing, although the new master may lack a section of the old one.
//
// # Edits on a follower
//
// A follower counts a file as edited if it differs from the installed Set merged with the present own
// values. It saves such a file before it replaces it. It undoes edits only while it has an offer from a
// master, because without one it may be the next master itself.
//
// # Broken files at a start
//
// A node that follows or has followers replaces broken files by its last good ones, but keeps its newest
// <key> and ruleset/. If it can't write, it leaves the files alone and only runs with the last good settings.
//
// # Watching
//
// Nodes poll their files, because polling sees through links and mounts; watch.go has the intervals.
// Polling pauses while nothing changes. A file in ruleset/ that is
// overwritten in place is found only by the slower scan.
//
// # Changes by key
//
// Master.Edit checks, commits and applies the result of a confedit.Draft like an upload. It also refuses
// any new fault, whatever integrity.hold_broken says. It reads and writes the files under one lock, so a
// change never undoes another. A command that edits the files itself shares a flock on etc/ with the node.
//
// See also the stored formats (docs/internals/formats.md#shared-settings) and the messages
// (docs/internals/extensions.md#following-the-masters-settings).
package settings

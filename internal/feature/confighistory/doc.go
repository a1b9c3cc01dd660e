// Package confighistory records the changes of settings, rules, decoders, lists and groups' files
// that a master accepts, shows them, and undoes them (docs/reference/configuration.md#history).
//
// # Recording
//
// The history has two sources: the settings in their shared form (settings.go), and the synchronised
// files that the master doesn't hold back (files.go). After each change, record.go compares their
// digests with the recorded ones. So the history needs no queue, and a missed change becomes an entry
// at the next start. The first files of a source make no entry. Recording runs beside the
// synchronisation, and never holds it up.
//
// # Authors
//
// An API function or a local command announces that it will write, and afterwards names the paths
// (author.go). The master may notice the files first, so the history waits up to five seconds for such a
// write before it calls a change a file edit. The function's answer in turn waits up to three seconds for
// its entry, so that two uploads give two entries. audit.go passes the changes that have no other author
// to the audit log.
//
// # Storage
//
// store.go keeps an index of the entries, and each content once
// (docs/internals/formats.md#the-history-of-changes). If the index is damaged, the master works
// on without a history, and raises history-not-recorded.
//
// command.go answers "testudo config", with diff.go and rollback.go.
package confighistory

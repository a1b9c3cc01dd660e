// Package ancestry tracks which programs a Linux process descends from, so that rules can excuse the
// commands of a package manager or a known job (docs/reference/sigma.md#ancestry).
//
// An ancestor can suppress an alert, so the package never guesses one. auditd reports each execve with
// its pid and ppid, but no fork and no exit. That has two consequences.
//
// # Subshells
//
// A subshell forks without execve, so its children name a parent that no record has introduced. They
// get no ancestors, unless the subshell has a record of its own, as after it wrote a watched file.
// Timing and neighbouring pids can't close this gap: they look the same when an intruder's shell
// starts a subshell during or just after an upgrade.
//
// # Reused pids
//
// A record replaces what is known about its pid. A fork can take over a pid without any record, so a
// stored process also stops being a parent when:
//
//   - the child belongs to another login session;
//   - the host's pids have wrapped around, and reached that pid again;
//   - the host has rebooted, as auditd reports, or as its serial numbers show;
//   - neither the process nor a descendant has had a record for maxIdle, or it is older than maxAge.
//
// The table is only in memory. After a restart, a failover or an eviction, running processes have no
// known ancestors, and their commands raise alerts.
package ancestry

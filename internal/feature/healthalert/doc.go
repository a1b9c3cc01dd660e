// Package healthalert turns the verdict on a cluster into alerts: one when a problem has lasted, and
// one when it has ended (docs/reference/health-alerts.md). It needs no knowledge of a condition:
// declaring and raising one is enough.
//
// # Rounds
//
// Every health.RoundInterval, the tracker compares the verdict with the problems that it has
// announced. It stores an event in the spool before it records the announcement, so a crash between
// the two repeats an alert and loses none.
//
// The records outlast a restart and a failover, so open alerts still get their end. A restore never
// takes them from the backup, because they describe the running cluster.
//
// # Who raises an alert
//
// The master raises the alerts for all nodes. A worker raises only those that no master can: the
// loss of the master, a master that can't write alerts, and its own problems under a Wazuh master.
//
// The master gives each worker a rank in advance. The first standby that answers reports the loss
// of the master, or else the worker that connected first. That node may be lost too, so each further
// rank reports rankDelay later. In a split network, each side reports the other.
//
// # Alerts about destinations
//
// An alert about a destination is offered to all destinations, including the affected one. If that
// alert is itself refused, expired, held back by an hourly limit or indexed in a reduced form, the
// node counts and logs that, but raises no condition. So such alerts can't cause each other.
package healthalert

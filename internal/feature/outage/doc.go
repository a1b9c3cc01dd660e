// Package outage finds the periods in which no node of the cluster analysed events, so that an alert,
// searches and the report can name them (docs/reference/health-alerts.md#outages).
//
// Each node records when it analyses events (uptime.go). The cluster can have been down only while
// its master was. So a master takes each of its own downtimes for an outage (master.go), and cuts out
// the uptime of each worker as soon as that answers (record.go, worker.go). Until then, the outage
// names the worker as unknown. The master keeps the outages in a table of the ledger (table.go), and
// raises one alert for each (alert.go). It submits the alert before it stores that it has, so a
// restart or a failover in between repeats the alert.
//
// # Wrong clocks
//
// A step of the wall clock while the node runs is no downtime, but a suspended machine or a stopped
// process is one (clock.go).
//
// A node that starts with a clock that is ahead sees a false outage. Once the clock is corrected,
// answers drop that outage at once, and the record follows after correctionTime.
//
// A node that starts with a clock that is behind hides an outage, which appears when the clock is
// corrected. The correction must come within syncTime of a boot, unless the clock showed a time before
// the node's stop.
//
// Two cases stay wrong. If a hypervisor stops all clocks of a paused machine, the pause looks like a
// step, and is no outage. And a lone node shortens an outage for good if its clock is set back into
// that outage for correctionTime, before package trustedtime trusts the date of its return.
package outage

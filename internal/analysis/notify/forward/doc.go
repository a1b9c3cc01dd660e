// Package forward delivers alerts to destinations such as mail addresses, programs and syslog servers
// (docs/reference/notifications.md).
//
// The files in logs/alerts are the queue. Each destination reads them at its own pace and saves its
// position, so a slow destination holds up neither the analysis nor another destination, and a restart
// loses nothing. For a crash, see [MarkSending] and [Mode].
//
// # Refused alerts
//
// A failure may be the destination's or the alert's: a firewall may refuse the log of an attack, for
// example. Giving up too early would lose alerts in an outage, and retrying for ever would let one alert
// hold up all others. So a Forwarder gives an alert up only when the destination accepts something else
// meanwhile. Each kind of destination has its own way to find that out:
//
//   - A webhook or a program gets the later alerts (overtake.go). Each accepted alert justifies giving up
//     twice as many refused ones as the one before.
//   - A chat or a pager gets the other waiting messages, while the refused one waits aside (fold.go). Each
//     accepted message justifies giving up at most one.
//   - A mail is sent in halves, down to single alerts. A notice without the alert's text then shows
//     whether the server refuses everything (split.go).
//   - A batch is halved too, and a single refused alert is then treated like a webhook's (batch.go).
//
// # Changed settings
//
// A position belongs to a destination's name and settings. When these change, the Pool pairs each vanished
// destination with a new one of the same kind, the most similar names first, so that the backlog survives
// (inherit.go).
//
// # Urgent alerts and counts
//
// An urgent alert also overtakes the waiting mails whenever these are five seconds late
// (urgent.go). breakin.go tells a new break-in from a repetition.
//
// The counts of folded messages, of bots' noise and of skipped alerts (summary.go) are part of the saved state, so they survive a
// restart and a crash (foldstate.go). The noise's count goes out at once when the node leaves the
// cluster.
package forward

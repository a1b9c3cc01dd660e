// Package logtime finds the time that a log line states, and decides whether rules may count the line
// at that time (docs/reference/rules.md#late-lines).
//
// A line has two times: its arrival and its timestamp. It is late if the timestamp lies more than
// [Tolerance] before the arrival. A late line has either waited in a backlog, or comes from a wrong
// clock. Rules must count a backlog by its timestamps, or a day of single failures would look like an
// attack. But a sender chooses its timestamps, so they must not be able to hide a live attack.
//
// # Backlogs
//
// [Backlogs] takes a log's late lines for a backlog only while all of this holds:
//
//   - The log's delay has shrunk by more than a minute within the last minute. A wrong zone, and a
//     wrong or stopped clock, don't do that.
//   - The lines come in a rush, and not one by one with pauses of [MinPause]. Otherwise a live sender
//     could spread its timestamps over hours.
//   - The timestamps run forward. A line more than 15 minutes before the newest begins a new run, as
//     the next file does. After three such jumps, each within 8 lines of the last, the log's
//     timestamps are distrusted for 10 minutes. That covers random and falling timestamps.
//   - The timestamp is at most 7 days old, or the journal has recorded it. Otherwise a sender could
//     spread its timestamps over years.
//
// Rising timestamps in one rush can't be told from an outage, even if they lie in the future while the
// log's zone is unknown. The slow scenarios still count such lines, and the one with the longest
// timeframe also fires for 100 failures whatever their timestamps.
//
// # The distance of two lines
//
// [Moment.Distance] compares two lines by timestamp if one of them belongs to a backlog. Otherwise it
// uses timestamp or arrival, whichever is closer.
//
// Two late lines can't tell a backlog from a wrong clock, so a log's first two are undecided. After an
// outage, the first lines of many logs arrive together, so two undecided lines are compared by
// timestamp. Against a punctual line, an undecided one again uses the closer time. A sender could keep
// every line undecided by putting a new host name into each; [Backlogs.Decide] prevents that.
package logtime

// Package origin decides which host and which program have written a log line, and when
// (docs/reference/origins.md). It reads syslog headers, the names that devices give themselves, and
// the records of shippers. A name that it finds is the sender's claim: the event keeps its agent.
//
// # Hosts
//
// [Decide] chooses the host. Outside syslog, an application's first words can look like a header: a
// time and some word. There a header counts only with two of these signs: a timestamp in a syslog
// daemon's form, a program, a process id, and a product's decoder that knows the rest of the line.
//
// # Records
//
// [Record] recognises a shipper's JSON by members that applications rarely write; members.go has their
// names. If a shipper has taken a syslog header apart, the record puts it together again, so that the
// decoders get the line that a log file would have.
//
// # Time zones
//
// [Zones] learns the zone of a log whose timestamps state none. A line is fresh in a zone if its
// timestamp is within a minute of the present time there. One fresh line makes that zone tentative,
// because a line of a backlog can be fresh in some zone by chance. A steady difference between
// timestamps and arrivals confirms it.
//
// A host that moves to a zone further west looks like a slow sender for a while, so that change takes
// a minute to confirm. Meanwhile its lines are [Ambiguous]: they are late by just the distance to
// another zone. Their alerts show the line's own time only within a backlog.
//
// A line whose zone is unknown still keeps its distance from the other lines of its log, so it counts
// with those.
package origin

// Package scenario remembers the logins of each client, for the rules that find password guessing in
// all products (docs/reference/shipped-rules.md#scenarios). Package engine applies those rules.
//
// A [Client] holds the failures that no alert has counted yet, and the attacks that alerts have
// reported. A good login forgives the client's unreported failures at that account.
//
// # One attack, one alert
//
// A report begins an attack, whether a scenario or a product's own counting rule has raised it.
// Further failures prolong the attack, and complete no scenario. The attack ends when the client
// pauses for the reporting rule's timeframe. It also ends an hour after the report, or after that
// timeframe if it is longer, so that guessing which goes on is reported again. The report of a slow
// attack doesn't cover fast guessing.
//
// A report covers the hosts whose failures it has counted. Another host gets its own alert once its
// failures alone reach the count. A silenced report covers only its own host.
//
// After a scenario has reported guessing at several products, their own rules on that agent don't
// fire. If it has counted only one product, such as SSH with known and unknown names, that product's
// rules count from zero and do fire, because notifications and dashboards name them. A user's counting
// rule always fires, and so does a rule that starts an active response, so that blocks are renewed.
//
// # Break-ins
//
// A login during an attack or shortly after it is a break-in, once for each account and host, and at
// most 16 times after one report. After slow guessing at one account, only that account counts: the
// cause is probably an outdated password, and the login that of another user at the same address.
package scenario

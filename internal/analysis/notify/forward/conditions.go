package forward

import "testudo/internal/platform/status"

// alertsUndelivered means that the latest attempt to reach a destination, such as a mail address,
// integration or syslog server, failed (docs/notifications.md#check-that-alerts-arrive).
var alertsUndelivered = status.Declaration{
	Name:     "alerts-undelivered:",
	Subject:  "DESTINATION",
	Severity: status.Warning,
	Title:    "Alerts can't be delivered",
	Shared:   true,
}

// alertsBehind means that no attempt fails, but an alert has waited for five minutes
// (docs/notifications.md#check-that-alerts-arrive).
var alertsBehind = status.Declaration{
	Name:      "alerts-behind:",
	Subject:   "DESTINATION",
	Severity:  status.Warning,
	Title:     "Alerts are delivered late",
	CoveredBy: []string{"alerts-undelivered:"},
	Shared:    true,
}

// alertsHeld means that the hourly limit of mails is reached
// (docs/notifications.md#check-that-alerts-arrive).
var alertsHeld = status.Declaration{
	Name:     "alerts-held:",
	Subject:  "DESTINATION",
	Severity: status.Warning,
	Title:    "Alerts wait for the next hour",
	Shared:   true,
}

// alertsReduced means that fields of alerts didn't fit the indexer's mapping in the last ten
// minutes (docs/notifications.md#check-that-alerts-arrive).
var alertsReduced = status.Declaration{
	Name:     "alerts-reduced:",
	Subject:  "DESTINATION",
	Severity: status.Warning,
	Title:    "Alerts are indexed in a reduced form",
	Shared:   true,
}

// alertsLost means that alerts were skipped in the last three days, or failed or were unreadable in
// the last ten minutes (docs/notifications.md#check-that-alerts-arrive).
var alertsLost = status.Declaration{
	Name:     "alerts-lost:",
	Subject:  "DESTINATION",
	Severity: status.Warning,
	Title:    "Some alerts never reached a destination",
	Shared:   true,
}

// alertsUnread means that the file of alerts can't be opened
// (docs/notifications.md#check-that-alerts-arrive).
var alertsUnread = status.Declaration{
	Name:     "alerts-unread:",
	Subject:  "DESTINATION",
	Severity: status.Warning,
	Title:    "Alerts can't be read for delivery",
}

package alert

import (
	"strings"

	"testudo/internal/analysis/event"
)

// maxLocation is the number of bytes of an agent's location that shortLocation
// examines.
const maxLocation = 1023

// shortLocation strips the sender from a location: "(web-01)
// 10.0.0.5->/var/log/auth.log" becomes "/var/log/auth.log". It returns ok == false if
// no arrow follows the sender.
func shortLocation(location string) (place string, ok bool) {
	if !strings.HasPrefix(location, "(") {
		return location, true
	}
	_, place, ok = strings.Cut(location[:min(len(location), maxLocation)], ">")
	return place, ok
}

// locationAddress returns the address in "(web-01) 10.0.0.5->/var/log/auth.log".
func locationAddress(location string) string {
	_, rest, ok := strings.Cut(location, ")")
	if !ok || rest == "" {
		return ""
	}
	address, _, _ := strings.Cut(rest[1:], "-")
	return address
}

// agentlessDevice splits "(script) user@host->place", the location of events from
// agentless monitoring.
func agentlessDevice(e *event.Event) (script, user, host string, ok bool) {
	if e.AgentID != "000" || !strings.HasPrefix(e.Location, "(") {
		return "", "", "", false
	}
	if script, user, ok = strings.Cut(e.Location[1:], ") "); !ok {
		return "", "", "", false
	}
	if user, host, ok = strings.Cut(user, "@"); !ok {
		return "", "", "", false
	}
	host, _, ok = strings.Cut(host, "->")
	return script, user, host, ok
}

// stampedHost returns the word after a syslog timestamp, such as "web" in "Oct 1
// 12:00:00 web sshd: hello". Alerts show this word as predecoder.hostname, even if it
// differs from the event's Hostname.
func stampedHost(full string) (host string, ok bool) {
	const form = "Aaa dn nn:nn:nn " // A: upper case; a: lower case; n: digit; d: space or 0 to 3
	if len(full) <= len(form) {
		return "", false
	}
	for i := range len(form) {
		c := full[i]
		switch form[i] {
		case 'A':
			ok = c >= 'A' && c <= 'Z'
		case 'a':
			ok = c >= 'a' && c <= 'z'
		case 'd':
			ok = c == ' ' || c >= '0' && c <= '3'
		case 'n':
			ok = c >= '0' && c <= '9'
		default:
			ok = c == form[i]
		}
		if !ok {
			return "", false
		}
	}
	host, _, _ = strings.Cut(full[len(form):], " ")
	return host, host != ""
}

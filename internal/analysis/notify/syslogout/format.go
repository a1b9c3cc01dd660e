package syslogout

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/release"
)

const (
	priority    = "<132>" // facility local0, severity warning
	headLimit   = 2048    // maximum length in bytes of everything before the log
	logLimit    = 61440   // maximum message length in bytes; the log is truncated to fit
	maxDatagram = 65507

	placeholder = "(none)" // a value that counts as missing
)

// formatter renders alerts as syslog messages.
type formatter struct {
	format  string // see config.SyslogOutput
	host    string
	version *release.Current
}

// append appends the message for a to dst, which must be empty.
func (f formatter) append(dst []byte, a *forward.Alert) []byte {
	m := message(append(append(append(dst, priority...), stamp(a)...), ' '))
	switch f.format {
	case "json":
		m = append(append(append(m, f.host...), " ossec: "...), a.Record...)
		return m[:min(len(m), maxDatagram)]
	case "cef":
		m.head("CEF:0|Wazuh Inc.|Wazuh|v%s|%d|%s|%d|dvc=%s cs1=%s cs1Label=Location",
			f.version.Get(), a.RuleID, a.Description, min(a.Level, 10), f.host, a.Origin)
		m.field(" cat=", a.Groups[0], "")
		m.field(" src=", a.SrcIP, "")
		m.port(" dpt=", a.DstPort, "")
		m.port(" spt=", a.SrcPort, "")
		m.field(" fname=", changedFile(a), "")
		m.field(" dhost=", a.DstIP, "")
		m.field(" shost=", a.SrcIP, "")
		for range 2 { // send these two fields twice, as Wazuh does
			m.field(" suser=", a.User, "")
			m.field(" dst=", a.DstIP, "")
		}
		m.log(" msg=", a.Lines[0], "")
	case "splunk":
		m.head(`%s ossec: crit=%d id=%d description="%s" component="%s",`, f.host, a.Level, a.RuleID, a.Description, a.Origin)
		m.field(` classification="`, a.Groups[0], `",`)
		if m.field(` src_ip="`, a.SrcIP, `",`) {
			m.port(" src_port=", a.SrcPort, ",")
		}
		if m.field(` dst_ip="`, a.DstIP, `",`) {
			m.port(" dst_port=", a.DstPort, ",")
		}
		m.field(` file="`, changedFile(a), `",`)
		m.field(` acct="`, a.User, `",`)
		m.log(` message="`, a.Lines[0], `"`)
	default:
		m.head("%s ossec: Alert Level: %d; Rule: %d - %s; Location: %s;", f.host, a.Level, a.RuleID, a.Description, a.Origin)
		m.field(" classification: ", a.Groups[0], ";")
		m.field(" srcip: ", a.SrcIP, ";")
		m.field(" dstip: ", a.DstIP, ";")
		m.field(" user: ", a.User, ";")
		m.log(" ", a.Lines[0], "")
	}
	return m
}

// stamp returns an alert's time as "Jan  2 15:04:05", in the zone in which it was written.
func stamp(a *forward.Alert) string {
	t, err := time.Parse("2006 Jan 02 15:04:05", a.Stamp)
	if err != nil {
		t = a.Time // a.Stamp is in the format of alerts.json, so a.Time already has the right zone
	}
	return t.Format(time.Stamp)
}

// changedFile returns the path in a file integrity alert from an agent older than 3.11, or
// "" for any other alert.
func changedFile(a *forward.Alert) string {
	name, ok := strings.CutPrefix(a.Lines[0], "Integrity checksum changed for: '")
	if !ok || !strings.Contains(a.Groups[0], "syscheck") {
		return ""
	}
	return strings.TrimSuffix(name, "'")
}

// message is a syslog message under construction.
type message []byte

func (m *message) head(format string, args ...any) {
	*m = fmt.Appendf(*m, format, args...)
	*m = (*m)[:min(len(*m), headLimit-1)]
}

// field appends before, value and after, and truncates the message to headLimit. If the
// value is missing, it appends nothing and reports false.
func (m *message) field(before, value, after string) bool {
	if value == "" || value == placeholder {
		return false
	}
	*m = append(append(append(*m, before...), value...), after...)
	*m = (*m)[:min(len(*m), headLimit)]
	return true
}

// port appends the number at the start of value, unless it is 0.
func (m *message) port(before, value, after string) {
	digits := value[:len(value)-len(strings.TrimLeft(value, "0123456789"))]
	if number, _ := strconv.Atoi(digits); number > 0 {
		m.field(before, strconv.Itoa(number), after)
	}
}

// log appends the event's log, which is the last field of the message. If the value has to
// be truncated, it ends with "...".
func (m *message) log(before, value, after string) {
	if value == placeholder {
		return
	}
	if room := logLimit - len(*m) - len(before) - len(after); len(value) > room {
		value = value[:room-len("...")] + "..."
	}
	*m = append(append(append(*m, before...), value...), after...)
	*m = (*m)[:min(len(*m), logLimit-1)]
}

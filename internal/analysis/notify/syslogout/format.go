package syslogout

import (
	"fmt"
	"math"
	"time"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
	"testudo/internal/installation/wazuhversion"
)

const (
	priority    = "<132>"  // facility local0, severity warning
	placeholder = "(none)" // a value that counts as missing
)

// formatter renders alerts as syslog messages.
type formatter struct {
	c       *config.SyslogOutput
	host    string
	version *wazuhversion.Current
}

// message returns the message for a, without control characters and within the section's
// MaxSize. It sets a.CutTo if it has to shorten the alert.
func (f formatter) message(a *forward.Alert) []byte {
	header := f.header(a)
	room := f.c.MaxSize - len(header)
	if f.c.Format == "json" {
		return append(header, a.JSON(room)...)
	}
	read := jsonFields
	if f.c.FromText {
		read = textFields
	}
	values := read(a)
	render := func(longest int) []byte { return f.render(a, &values, longest) }
	text := render(math.MaxInt)
	if len(text) > room {
		text, a.CutTo = forward.Fit(room, 0, render), room
	}
	return append(header, text...)
}

// header returns what precedes the text. Every format has the tag, because a server would
// otherwise take the text's first word for it.
func (f formatter) header(a *forward.Alert) []byte {
	t := a.Time
	if f.c.Header == "rfc5424" {
		return fmt.Appendf(nil, "%s1 %s %s ossec - - - ", priority, t.Format("2006-01-02T15:04:05.000Z07:00"), f.host)
	}
	if written, err := time.Parse("2006 Jan 02 15:04:05", a.Stamp); err == nil {
		t = written // alerts.log doesn't name its zone
	}
	return fmt.Appendf(nil, "%s%s %s ossec: ", priority, t.Format(time.Stamp), f.host)
}

// render returns an alert in one of the text formats, with values of at most longest bytes
// before their escaping.
func (f formatter) render(a *forward.Alert, v *fields, longest int) (text []byte) {
	var escape func(dst []byte, value string) []byte
	always := func(before, value, after string) {
		text = append(escape(append(text, before...), forward.Shorten(value, longest)), after...)
	}
	field := func(before, value, after string) (isPresent bool) {
		if isPresent = value != "" && value != placeholder; isPresent {
			always(before, value, after)
		}
		return isPresent
	}
	switch f.c.Format {
	case "cef":
		escape = cefHeader.append
		always(fmt.Sprintf("CEF:0|Wazuh Inc.|Wazuh|v%s|%d|", f.version.Get(), a.RuleID), a.Description, fmt.Sprintf("|%d|", min(a.Level, 10)))
		escape = cefExtension.append
		always("dvc="+f.host+" cs1=", v.origin, " cs1Label=Location")
		field(" cs2=", a.SigmaID, " cs2Label=SigmaID")
		field(" cs3=", a.SigmaAuthor, " cs3Label=SigmaAuthor")
		field(" cat=", v.groups, "")
		field(" src=", v.srcIP, "")
		field(" dpt=", v.dstPort, "")
		field(" spt=", v.srcPort, "")
		field(" fname=", v.file, "")
		field(" dhost=", v.dstIP, "")
		field(" shost=", v.srcIP, "")
		for range 2 { // send these two fields twice, as Wazuh does
			field(" suser=", v.user, "")
			field(" dst=", v.dstIP, "")
		}
		field(" msg=", v.log, "")
	case "splunk":
		escape = splunkValue.append
		always(fmt.Sprintf(`crit=%d id=%d description="`, a.Level, a.RuleID), a.Description, `"`)
		always(` component="`, v.origin, `",`)
		field(` classification="`, v.groups, `",`)
		field(` sigma_id="`, a.SigmaID, `",`)
		field(` sigma_author="`, a.SigmaAuthor, `",`)
		if field(` src_ip="`, v.srcIP, `",`) {
			field(" src_port=", v.srcPort, ",")
		}
		if field(` dst_ip="`, v.dstIP, `",`) {
			field(" dst_port=", v.dstPort, ",")
		}
		field(` file="`, v.file, `",`)
		field(` acct="`, v.user, `",`)
		field(` message="`, v.log, `"`)
	default:
		escape = appendPlainField
		always(fmt.Sprintf("Alert Level: %d; Rule: %d - ", a.Level, a.RuleID), a.Description, ";")
		always(" Location: ", v.origin, ";")
		field(" classification: ", v.groups, ";")
		field(" sigma_id: ", a.SigmaID, ";")
		field(" sigma_author: ", a.SigmaAuthor, ";")
		field(" srcip: ", v.srcIP, ";")
		field(" dstip: ", v.dstIP, ";")
		field(" user: ", v.user, ";")
		escape = appendPlainLog
		field(" ", v.log, "")
	}
	return text
}

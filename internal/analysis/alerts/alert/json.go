package alert

import (
	"strconv"
	"strings"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/analysis/event"
	"testudo/internal/platform/jsontext"
)

// Form selects one of three slightly different JSON forms of an event.
type Form uint8

const (
	// Alert is the form in alerts.json.
	Alert Form = iota
	// Archive is the form in archives.json. It always includes the full log. It
	// includes the rule only if its level is above 0 or Verdict.IsParent is set.
	Archive
	// Logtest is the form in logtest replies. It includes the rule even at level 0.
	Logtest
)

// AppendJSON appends e as a JSON object, without a newline. An alert's id ends with the
// alert's position in the file, which isn't known yet. The caller must insert it at
// index gap of the returned slice, with [InsertPosition].
//
// The object is valid UTF-8, whatever bytes e has (docs/reference/alerts.md#valid-json).
func (r *Renderer) AppendJSON(dst []byte, e *event.Event, v *event.Verdict, labels *Labels, form Form) (_ []byte, gap int) {
	return r.AppendOutlined(dst, e, v, labels, form, new(Outline))
}

// AppendOutlined is like AppendJSON, and also sets o to the outline of the record.
func (r *Renderer) AppendOutlined(dst []byte, e *event.Event, v *event.Verdict, labels *Labels, form Form, o *Outline) (_ []byte, gap int) {
	m := r.moment(e.Received)
	dst = append(append(dst, `{"timestamp":"`...), m.json...)
	ms := e.Received.Nanosecond() / 1e6
	dst = append(dst, '0'+byte(ms/100), '0'+byte(ms/10%10), '0'+byte(ms%10))
	dst = append(append(dst, m.zone...), `",`...)
	*o = Outline{Time: 1000*m.shown + int64(ms), Agent: e.AgentID, Parts: o.Parts[:0], Members: o.Members[:0], next: len(dst)}

	hasRule := v.Rule != nil && (form != Archive || v.Rule.Level > 0 || v.IsParent)
	if hasRule {
		dst = r.appendRule(dst, e, v, form, o)
	}
	script, user, host, agentless := agentlessDevice(e)
	if agentless {
		o.Name = host
	} else {
		dst = r.appendAgent(dst, e, labels, o)
	}
	dst = append(dst, r.manager...)
	o.cut(dst)
	dst = append(dst, m.epoch...)
	gap = len(dst)
	dst = append(dst, '"')
	o.skip(dst)
	dst = append(dst, r.cluster...)
	o.cut(dst)

	if hasRule {
		dst = appendEarlier(dst, v)
		if form != Logtest {
			dst = appendOrigins(dst, v)
		}
	}
	if form == Archive || !hasRule || !v.Rule.NoFullLog {
		e.BuildText()
		o.cut(dst)
		dst = append(dst, `,"full_log":`...)
		o.skip(dst)
		dst = jsontext.AppendValid(dst, e.Full)
		o.cutLog(dst)
	}
	if e.IsFIM() {
		dst = r.appendSyscheck(dst, e, o)
	}
	o.cut(dst)
	sender, hasSender := e.Sender, e.Sender != ""
	if !e.Reparsed {
		sender, hasSender = stampedHost(e.Full)
	}
	early := e.HasProgram || e.Stamp != "" || e.Sender != ""
	if early {
		dst = appendPredecoder(dst, e, sender, hasSender, o)
	}
	o.cut(dst)
	dst = appendDecoder(dst, e.Decoder)
	if v.HasPrevious {
		dst = appendMember(dst, `,"previous_log":`, v.Previous)
	}
	o.cut(dst)
	dst = r.appendData(dst, e, o)
	if hasSender && !early {
		dst = appendPredecoder(dst, e, sender, hasSender, o)
	}
	if place, ok := shortLocation(e.Location); ok {
		dst = appendMember(dst, `,"location":`, place)
	}
	if e.IsLate {
		o.cut(dst)
		dst = append(dst, `,"event_timestamp":"`...)
		dst = r.appendWritten(dst, e)
		dst = append(dst, '"')
		o.skip(dst)
	}
	if form != Archive {
		dst = appendPlace(dst, e.SrcPlace())
	}
	if agentless {
		dst = appendMember(dst, `,"agentless":{"script":`, script)
		dst = appendMember(dst, `,"user":`, user)
		dst = append(appendMember(dst, `,"host":`, host), '}')
	}
	o.cut(dst)
	return append(dst, '}'), gap
}

// appendWritten appends the own time of a late event, in the form of an alert's timestamp.
func (r *Renderer) appendWritten(dst []byte, e *event.Event) []byte {
	return e.Written.In(r.options.Zone).AppendFormat(dst, "2006-01-02T15:04:05.000-0700")
}

// InsertPosition inserts an alert's position in the file at the gap returned by
// AppendJSON or AppendText.
func InsertPosition(text []byte, gap int, position int64) []byte {
	var digits [20]byte
	number := strconv.AppendInt(digits[:0], position, 10)
	text = append(text, number...)
	copy(text[gap+len(number):], text[gap:len(text)-len(number)])
	copy(text[gap:], number)
	return text
}

// appendMember appends name, which must include its quotes and punctuation, and then
// value as a JSON string.
func appendMember(dst []byte, name, value string) []byte {
	return jsontext.AppendValid(append(dst, name...), value)
}

func (r *Renderer) appendRule(dst []byte, e *event.Event, v *event.Verdict, form Form, o *Outline) []byte {
	t := r.rule(v.Rule)
	o.HasRule = true
	o.Rule = v.Rule.ID
	o.Level = v.Rule.Level
	if v.Description == t.description {
		dst = append(dst, t.described...)
	} else {
		dst = jsontext.AppendValidContent(append(dst, t.open...), v.Description)
	}
	dst = append(dst, t.middle...)
	o.cut(dst)
	if t.counter && v.Fired > 0 {
		dst = strconv.AppendInt(append(dst, `,"firedtimes":`...), int64(v.Fired), 10)
		o.skip(dst)
	}
	dst = append(dst, t.isMail...)
	dst = t.appendTags(dst, e, o)
	if form == Logtest && v.Rule.Level == 0 {
		dst = append(dst, `,"level":0`...)
	}
	o.cut(dst)
	return append(dst, `},`...)
}

func (r *Renderer) appendAgent(dst []byte, e *event.Event, labels *Labels, o *Outline) []byte {
	dst = o.appendMember(dst, `"agent":{"id":`, e.AgentID)
	remote := strings.HasPrefix(e.Location, "(")
	switch {
	case remote:
		dst = o.appendMember(dst, `,"name":`, e.Hostname)
		o.Name = e.Hostname
	case e.AgentID == "000":
		dst = append(append(dst, `,"name":`...), r.name...)
		o.Name = r.options.Manager
		o.cut(dst)
		if device := e.Device(); device != "" {
			dst = o.appendMember(dst, `,"device":`, device)
			o.Name = device
		}
	}
	ip := labels.address()
	if ip == "" && remote {
		ip = locationAddress(e.Location)
	}
	if ip != "" && ip != "any" {
		dst = o.appendMember(dst, `,"ip":`, ip)
	}
	return append(append(dst, labels.members()...), `},`...)
}

// omitsEarlier reports whether an XML rule has too few earlier logs for previous_output.
func omitsEarlier(v *event.Verdict) bool {
	return v.Rule.Sigma == nil && (len(v.Earlier) < 2 || v.Earlier[1] == "")
}

// appendOrigins appends previous_agents, by which a search decides who may read each line of
// previous_output (docs/reference/search.md#data-of-other-agents).
func appendOrigins(dst []byte, v *event.Verdict) []byte {
	if len(v.Origins) == 0 || omitsEarlier(v) {
		return dst
	}
	dst = append(dst, `,"previous_agents":[`...)
	for i, origin := range v.Origins {
		lines := 1
		if i < len(v.Earlier) {
			lines += strings.Count(v.Earlier[i], "\n")
		}
		for range lines {
			dst = append(dst, '"')
			dst = origin.Append(dst)
			dst = append(dst, `",`...)
		}
	}
	return append(dst[:len(dst)-1], ']')
}

func appendEarlier(dst []byte, v *event.Verdict) []byte {
	if len(v.Earlier) == 0 || omitsEarlier(v) {
		return dst
	}
	dst = append(dst, `,"previous_output":"`...)
	for i, text := range v.Earlier {
		if i > 0 {
			dst = append(dst, `\n`...)
		}
		dst = jsontext.AppendValidContent(dst, text)
	}
	return append(dst, '"')
}

var headerHostPath = []byte(alertquery.HeaderHost)

func appendPredecoder(dst []byte, e *event.Event, sender string, hasSender bool, o *Outline) []byte {
	dst = append(dst, `,"predecoder":{`...)
	start := len(dst)
	if e.HasProgram {
		dst = appendMember(dst, `,"program_name":`, e.Program)
	}
	if e.Stamp != "" {
		dst = appendMember(dst, `,"timestamp":`, e.Stamp)
	}
	if !hasSender {
		return append(dropComma(dst, start), '}')
	}
	dst = dropComma(append(dst, `,"hostname":`...), start)
	valueStart := len(dst)
	dst = jsontext.AppendValid(dst, sender)
	o.noteMember(headerHostPath, dst, valueStart)
	return append(dst, '}')
}

// dropComma removes the comma before the first member of the object that begins
// at start.
func dropComma(dst []byte, start int) []byte {
	if start == len(dst) || dst[start] != ',' {
		return dst
	}
	copy(dst[start:], dst[start+1:])
	return dst[:len(dst)-1]
}

func appendDecoder(dst []byte, d *event.Decoder) []byte {
	dst = append(dst, `,"decoder":{`...)
	if d == nil {
		return append(dst, '}')
	}
	start := len(dst)
	if d.Accumulate {
		dst = append(dst, `,"accumulate":1`...)
	}
	if d.Parent != "" {
		dst = appendMember(dst, `,"parent":`, d.Parent)
	}
	if d.Name != "" {
		dst = appendMember(dst, `,"name":`, d.Name)
	}
	if d.FTSComment != "" {
		dst = appendMember(dst, `,"ftscomment":`, d.FTSComment)
	}
	return append(dropComma(dst, start), '}')
}

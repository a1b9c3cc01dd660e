package silencedraft

import (
	"fmt"
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strings"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/analysis/author/explain"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/rule"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/platform/lazyregexp"
)

const (
	filePrefix = ruleset.SilencePrefix
	// The ids of silences lie above the range that people use for their own rules.
	firstID, lastID = 900001, 999999
	// maxPattern is the longest text of an element that Wazuh nodes also take.
	maxPattern = 2047
	// maxLogStart is how far into a log a pattern reaches for a value, in bytes.
	maxLogStart = 200
)

// ruleForm has level 1 with no_log rather than level 0. Level 0 is tried before all other
// children, so it would also hide the more serious alerts below the silenced rule.
const ruleForm = `<group name="` + ruleset.SilenceGroup + `,">
  <rule id="%d" level="1">
    <if_sid>%d</if_sid>
%s    <options>no_log</options>
    <options>no_ar</options>
    <description>%s</description>
  </rule>
</group>
`

// AvoidIDsOf keeps the silence from taking the id of a silence among the given files. A late request
// to undo that silence would otherwise hit this one.
func (x *Silence) AvoidIDsOf(files []string) {
	for _, file := range files {
		var id int
		if _, err := fmt.Sscanf(path.Base(file), filePrefix+"%d.xml", &id); err == nil {
			x.avoided = append(x.avoided, id)
		}
	}
}

// NextID returns the lowest id for a silence that is above the given one, isn't avoided and belongs
// to no loaded rule, or 0 if none is left.
func (x *Silence) NextID(after int) int {
	taken := map[int]bool{}
	for _, id := range x.avoided {
		taken[id] = true
	}
	for _, r := range x.rules.Rules.Rules {
		taken[r.ID] = true
	}
	for id := max(after+1, firstID); id <= lastID; id++ {
		if !taken[id] {
			return id
		}
	}
	return 0
}

// lookalikes makes a text harmless in a rule file, which has no entities. "$" would name a
// variable or a field.
var lookalikes = strings.NewReplacer("<", "‹", ">", "›", "$", "＄")

// ruleFile names the file after the id. So if two users take the same id, the second upload fails.
func (x *Silence) ruleFile(title, conditions string, id int) File {
	return File{fmt.Sprint(filePrefix, id, ".xml"), fmt.Sprintf(ruleForm, id, x.cause.XML.ID, conditions, lookalikes.Replace(title))}
}

func (x *Silence) prepareRule() error {
	c := x.cause
	if name := path.Base(c.XML.File); name >= filePrefix {
		return fmt.Errorf("a silence would be loaded before its rule in %s; give that file a name that sorts before %s", name, filePrefix)
	}
	x.addOrigin()
	for _, f := range c.Fields {
		v := fieldValue(f)
		if v.Unusable == "" {
			v.condition, v.Unusable = fieldCondition(c.Event, f)
		}
		if f.Name == "srcuser" || f.Name == "dstuser" { // <user> takes srcuser only in place of a missing dstuser
			v.Query = fmt.Sprintf("(%s or %s not data.dstuser:*)", alertquery.Term("data.dstuser", f.Value), alertquery.Term("data.srcuser", f.Value))
		}
		if v.Unusable != "" && !f.IsList && f.Value != "" {
			x.testInLog(&v, f)
		}
		v.Telling = strings.Contains(c.XML.Description, "$("+f.Name+")")
		x.Values = append(x.Values, v)
	}
	for i := range x.Values {
		if v := &x.Values[i]; len(v.condition) > maxPattern {
			v.Unusable = "it is too long for a rule"
		}
	}
	for _, r := range x.rules.Rules.Rules {
		isRule := func(l explain.Link) bool { return l.ID == r.ID }
		if (r.Counts != nil || r.Scenario != "") && slices.ContainsFunc(c.Chain, isRule) {
			x.Counts = true
		}
	}
	for _, by := range c.XML.CountedBy {
		if !by.Counts.Regex { // such a rule counts the silence's events too
			x.affect(&by.Counts.Rule.Rule, by.Counts.Rule.File)
		}
	}
	for _, root := range x.rules.Rules.Roots {
		r := root.Rule
		followsGuessing := r.Scenario == rule.BreakIn && c.XML.Login == rule.Guessing
		if r.Scenario.Takes(c.XML.Login) || followsGuessing {
			x.affect(&r.Rule, r.File)
		}
	}
	x.affectLateChildren(x.rules.Rules.Roots, false)
	return nil
}

func (x *Silence) affect(r *event.Rule, file string) {
	if r.ID != x.cause.Rule.ID && !slices.Contains(x.Affected, Affected{r, file}) {
		x.Affected = append(x.Affected, Affected{r, file})
	}
}

// affectLateChildren adds those children of the silenced rule that are tried after the silence.
func (x *Silence) affectLateChildren(nodes []*rule.Node, areChildren bool) {
	for _, n := range nodes {
		if areChildren && n.Rule.IsTriedLast() {
			x.affect(&n.Rule.Rule, n.Rule.File)
		}
		x.affectLateChildren(n.Children, n.Rule == x.cause.XML)
	}
}

// addOrigin adds the agent, or the place from which a node itself got the event, and the host that has
// written the line. An agent is recognised by the location, because any log can claim a host name.
func (x *Silence) addOrigin() {
	a, e := x.cause.Recorded, x.cause.Event
	x.Values = append(x.Values, senderValue(a, e))
	v, hasHost := hostValue(a, e)
	if hasHost {
		v.condition = element("field", ` name="`+event.HostField+`"`, exactly(v.Text))
		if isInHostname(v, e) {
			v.condition = element("hostname", "", exactly(v.Text))
		}
		x.Values = append(x.Values, v)
	}
	host := a.Predecoder.Hostname
	isTestable := host != "" && host == e.Hostname && e.AgentID == event.NodeID
	if isTestable && host != v.Text {
		x.Values = append(x.Values, Value{
			Key: headerHostKey, Text: host, Query: alertquery.Term(headerHostKey, host), condition: element("hostname", "", exactly(host)),
			Telling: !hasHost, // the machine's own line, in a file that may have those of others
		})
	}
}

func senderValue(a *explain.Recorded, e *event.Event) Value {
	if e.AgentID != event.NodeID {
		return Value{
			Key: "agent", Text: a.Agent.Name, Query: alertquery.Term(alertquery.AgentName, a.Agent.Name),
			condition: element("location", "", "^"+literal("("+a.Agent.Name+")")),
		}
	}
	v := locationValue(a)
	if d := a.Agentless; d != nil {
		v.Text = e.Location
		v.Query = alertquery.All(alertquery.Term("location", a.Location),
			alertquery.Term("agentless.script", d.Script), alertquery.Term("agentless.user", d.User), alertquery.Term("agentless.host", d.Host))
	}
	v.condition = element("location", "", exactly(e.Location))
	return v
}

// fieldCondition returns the element that tests a field for its value, or why there is none.
func fieldCondition(e *event.Event, f explain.Field) (condition, unusable string) {
	if fieldOf(e, f.Name) != f.Value {
		return "", "the decoders no longer give it"
	}
	static, isStatic := event.FieldByName(f.Name)
	if !isStatic {
		lower := strings.ToLower(f.Name)
		if _, reserved := event.FieldByName(lower); reserved || slices.Contains([]string{"user", "srcgeoip", "dstgeoip"}, lower) {
			return "", "rules can't test a field of this name"
		}
		return element("field", ` name="`+f.Name+`"`, exactly(f.Value)), ""
	}
	value := f.Value
	switch {
	case static == event.SrcIP || static == event.DstIP:
		if address, err := netip.ParseAddr(value); err != nil || address.Zone() != "" {
			return "", "rules can test it only if it is an IP address"
		}
		return fmt.Sprintf("    <%s>%s</%[1]s>\n", f.Name, value), ""
	case static == event.SrcUser && e.Static.Has(event.DstUser):
		return "", "rules see only dstuser if an event has both users"
	case static == event.SrcUser || static == event.DstUser:
		return element("user", "", exactly(value)), ""
	}
	return element(f.Name, "", exactly(f.Value)), ""
}

// nextWord matches a text up to the end of its first word.
var nextWord = lazyregexp.New(`^[^\pL\pN]*[\pL\pN]*`)

// testInLog makes v usable if the decoders take its field from the log's start. The pattern is
// anchored, so the same text elsewhere in a log, such as in a command, doesn't satisfy it.
func (x *Silence) testInLog(v *Value, f explain.Field) {
	c, log := x.cause, x.cause.Event.Log
	if !c.IsReplayable() || !strings.HasSuffix(*c.Log, log) {
		return
	}
	header := strings.TrimSuffix(*c.Log, log)
	characters := []rune(f.Value)
	last := string(characters[len(characters)-1])
	for end := 1; end <= min(len(log), maxLogStart); end++ {
		if !strings.HasSuffix(log[:end], f.Value) {
			continue
		}
		// Double the last character of this occurrence. It is the field's source if the field changes too.
		changed, err := c.WithLog(header + log[:end] + last + log[end:])
		if err != nil || fieldOf(changed, f.Name) != f.Value+last {
			continue
		}
		start := log[:end] + nextWord.FindString(log[end:])
		pattern := literal(start)
		if start == log {
			pattern += `\z`
		}
		v.condition = element("regex", "", "^(?="+pattern+")") // a look-ahead, because a rule joins its <regex> elements
		v.LogStart = strings.TrimSpace(start)
		v.Unusable = ""
		v.Query = alertquery.All(alertquery.Term(f.Path, f.Value), "full_log:"+alertquery.Quote(v.LogStart))
		return
	}
}

// fieldOf returns the value of an event's field, or "".
func fieldOf(e *event.Event, name string) (value string) {
	if static, ok := event.FieldByName(name); ok {
		value, _ = e.Static.Get(static)
	} else if i := slices.IndexFunc(e.Dynamic, func(d event.DynamicField) bool { return strings.EqualFold(d.Name, name) }); i >= 0 {
		value = e.Dynamic[i].Value
	}
	return value
}

func element(name, attributes, pattern string) string {
	return fmt.Sprintf("    <%s%s type=\"pcre2\">%s</%[1]s>\n", name, attributes, pattern)
}

// exactly returns a pattern for one value. It ends with \z, because $ allows a further line feed.
func exactly(value string) string { return "^" + literal(value) + `\z` }

// escapedByte matches the text that alerts show for a byte that isn't UTF-8.
var escapedByte = lazyregexp.New(`\\x[89a-f][0-9a-f]`)

// literal returns a PCRE2 pattern for the texts that alerts show as value. The pattern has no
// character with a meaning in a rule file.
func literal(value string) string {
	var pattern strings.Builder
	for i := 0; i < len(value); i++ {
		switch c := value[i]; {
		case c == '\\' && escapedByte.MatchString(value[i:min(i+4, len(value))]):
			fmt.Fprintf(&pattern, `(?:%s|\%[1]s)`, value[i:i+4])
			i += 3
		case c < ' ' || c > '~' || strings.IndexByte("<>&$", c) >= 0:
			fmt.Fprintf(&pattern, `\x%02x`, c)
		default:
			pattern.WriteString(regexp.QuoteMeta(value[i : i+1]))
		}
	}
	return pattern.String()
}

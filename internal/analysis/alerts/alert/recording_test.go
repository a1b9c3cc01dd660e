package alert

import (
	"bytes"
	"encoding/json"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/recording"
)

// The tests in this file rebuild an event from an alert that Wazuh rendered, render it
// again, and compare the two.

// member is a member of a JSON object.
type member struct {
	name  string
	value json.RawMessage
}

type object []member

func (o *object) UnmarshalJSON(text []byte) error {
	d := json.NewDecoder(bytes.NewReader(text))
	if _, err := d.Token(); err != nil {
		return err
	}
	for d.More() {
		name, err := d.Token()
		if err != nil {
			return err
		}
		m := member{name: name.(string)}
		if err := d.Decode(&m.value); err != nil {
			return err
		}
		*o = append(*o, m)
	}
	return nil
}

func (o object) get(name string) json.RawMessage {
	for _, m := range o {
		if m.name == name {
			return m.value
		}
	}
	return nil
}

func decode[T any](t *testing.T, text json.RawMessage) (v T) {
	t.Helper()
	if text == nil {
		return v
	}
	if err := json.Unmarshal(text, &v); err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return v
}

// rewrite returns JSON text without white space and unnecessary escapes.
func rewrite(t *testing.T, text json.RawMessage) string {
	t.Helper()
	var b strings.Builder
	var parts []string
	switch text[0] {
	case '{':
		for _, m := range decode[object](t, text) {
			parts = append(parts, rewrite(t, encode(t, m.name))+":"+rewrite(t, m.value))
		}
		return "{" + strings.Join(parts, ",") + "}"
	case '[':
		for _, v := range decode[[]json.RawMessage](t, text) {
			parts = append(parts, rewrite(t, v))
		}
		return "[" + strings.Join(parts, ",") + "]"
	case '"':
		return string(encode(t, decode[string](t, text)))
	}
	b.Write(text)
	return b.String()
}

func encode(t *testing.T, s string) json.RawMessage {
	t.Helper()
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(s); err != nil {
		t.Fatal(err)
	}
	return bytes.TrimSpace(b.Bytes())
}

// recorded is an event and its verdict, as far as they can be rebuilt from an alert.
type recorded struct {
	event    event.Event
	verdict  event.Verdict
	options  Options
	labels   *Labels
	position int64
}

// parseAlert rebuilds an event from an alert. The caller supplies the full location and
// the host name, which the alert doesn't contain.
func parseAlert(t *testing.T, text json.RawMessage, location, host string) *recorded {
	t.Helper()
	all := decode[object](t, text)
	r := &recorded{}
	r.options = Options{Zone: time.UTC, MailLevel: 16}
	r.options.Manager = decode[string](t, decode[object](t, all.get("manager")).get("name"))
	if c := decode[object](t, all.get("cluster")); c != nil {
		r.options.Cluster = &Cluster{decode[string](t, c.get("name")), decode[string](t, c.get("node"))}
	}
	stamp, err := time.Parse("2006-01-02T15:04:05.000-0700", decode[string](t, all.get("timestamp")))
	if err != nil {
		t.Fatal(err)
	}
	_, position, _ := strings.Cut(decode[string](t, all.get("id")), ".")
	if r.position, err = strconv.ParseInt(position, 10, 64); err != nil {
		t.Fatal(err)
	}
	agent := decode[object](t, all.get("agent"))
	r.labels = parseLabels(t, agent)
	pre := decode[map[string]string](t, all.get("predecoder"))
	program, hasProgram := pre["program_name"]
	r.event = event.Event{
		AgentID: "000", Location: location, Hostname: host, Received: stamp,
		Full: decode[string](t, all.get("full_log")), Stamp: pre["timestamp"], Program: program, HasProgram: hasProgram,
	}
	if agent != nil {
		r.event.AgentID = decode[string](t, agent.get("id"))
	}
	if d := decode[object](t, all.get("decoder")); d != nil {
		r.event.Decoder = &event.Decoder{
			Name: decode[string](t, d.get("name")), Parent: decode[string](t, d.get("parent")),
			FTSComment: decode[string](t, d.get("ftscomment")), Accumulate: d.get("accumulate") != nil,
		}
	}
	for _, m := range decode[object](t, all.get("data")) {
		if field, ok := event.FieldByName(m.name); ok && m.value[0] == '"' {
			r.event.Static.Set(field, decode[string](t, m.value))
			continue
		}
		r.event.Dynamic = appendFlat(t, r.event.Dynamic, m.name, m.value)
	}
	r.parseRule(t, decode[object](t, all.get("rule")), all)
	return r
}

func parseLabels(t *testing.T, agent object) *Labels {
	t.Helper()
	var labels []Label
	if ip := agent.get("ip"); ip != nil {
		labels = append(labels, Label{Key: ipLabel, Value: decode[string](t, ip), Internal: true})
	}
	for _, l := range appendFlat(t, nil, "", agent.get("labels")) {
		labels = append(labels, Label{Key: l.Name, Value: l.Value})
	}
	return NewLabels(labels, false)
}

// appendFlat flattens a JSON member into fields with dotted names and appends them.
func appendFlat(t *testing.T, fields []event.DynamicField, name string, value json.RawMessage) []event.DynamicField {
	t.Helper()
	switch {
	case value == nil:
	case value[0] == '{':
		for _, m := range decode[object](t, value) {
			fields = appendFlat(t, fields, strings.TrimPrefix(name+"."+m.name, "."), m.value)
		}
	case value[0] == '"':
		fields = append(fields, event.DynamicField{Name: name, Value: decode[string](t, value)})
	default:
		fields = append(fields, event.DynamicField{Name: name, Value: string(value)})
	}
	return fields
}

func (r *recorded) parseRule(t *testing.T, members, all object) {
	t.Helper()
	if earlier := decode[string](t, all.get("previous_output")); earlier != "" {
		r.verdict.Earlier = strings.Split(earlier, "\n")
	}
	if previous := all.get("previous_log"); previous != nil {
		r.verdict.HasPrevious, r.verdict.Previous = true, decode[string](t, previous)
	}
	if members == nil {
		return
	}
	rule := &event.Rule{NoFullLog: all.get("full_log") == nil, NoCounter: members.get("firedtimes") == nil}
	r.verdict.Rule = rule
	for i, m := range members {
		switch m.name {
		case "level":
			rule.Level = decode[int](t, m.value)
		case "description":
			rule.Description = decode[string](t, m.value)
			r.verdict.Description = rule.Description
		case "id":
			rule.ID, _ = strconv.Atoi(decode[string](t, m.value))
		case "mitre":
			var known techniques
			rule.Mitre, known = parseMitre(t, m.value)
			r.options.Techniques = known
		case "cve":
			rule.CVE = new(decode[string](t, m.value))
		case "info":
			rule.Info = new(decode[string](t, m.value))
		case "frequency":
			rule.Context, rule.Frequency = true, decode[int](t, m.value)
		case "firedtimes":
			r.verdict.Fired = decode[int](t, m.value)
		case "mail":
			rule.Mail = decode[bool](t, m.value)
		case "groups":
			for _, group := range decode[[]string](t, m.value) {
				rule.Groups += group + ","
			}
		default:
			if strings.Contains(strings.ToLower(r.event.Full), "{"+m.name+":") {
				if i < len(members)-1 {
					t.Skip("not applicable: the rule has compliance data of the same name, so the original wrote the member twice")
				}
				continue // this member comes from the log of a rootcheck event
			}
			values := decode[[]string](t, m.value)
			for _, f := range r.event.Dynamic { // drop the values that came from the event's compliance fields, not the rule
				if f.Name == complianceField+m.name {
					values = values[:len(values)-len(strings.Split(f.Value, ","))]
				}
			}
			for _, value := range values {
				rule.Groups += m.name + "_" + value + ","
			}
		}
	}
}

// techniques is the MITRE data rebuilt from one alert.
type techniques map[string]struct {
	name    string
	tactics []Tactic
}

func (t techniques) Technique(id string) (string, []Tactic, bool) {
	found, ok := t[id]
	return found.name, found.tactics, ok
}

func parseMitre(t *testing.T, text json.RawMessage) (entries []event.Technique, known techniques) {
	t.Helper()
	m := decode[struct{ ID, Tactic, Technique []string }](t, text)
	known = techniques{}
	for i, id := range m.ID {
		entries = append(entries, event.Technique{ID: id})
		if i >= len(m.Technique) {
			continue
		}
		found := known[id]
		found.name = m.Technique[i]
		for _, tactic := range m.Tactic {
			found.tactics = append(found.tactics, Tactic{Name: tactic})
		}
		known[id] = found
	}
	return entries, known
}

func (r *recorded) json(form Form) string {
	text, gap := New(r.options).AppendJSON(nil, &r.event, &r.verdict, r.labels, form)
	return string(InsertPosition(text, gap, r.position))
}

// TestLogtest_Recorded reproduces the recorded output of Wazuh's logtest socket.
func TestLogtest_Recorded(t *testing.T) {
	long.SkipUnderRace(t)
	type answer struct {
		Output json.RawMessage
	}
	check := func(t *testing.T, output json.RawMessage) {
		t.Helper()
		if output == nil {
			return
		}
		all := decode[object](t, output)
		agent := decode[object](t, all.get("agent"))
		location, host := decode[string](t, all.get("location")), ""
		if id := agent.get("id"); id != nil && decode[string](t, id) != "000" {
			host = decode[string](t, agent.get("name"))
			location = "(" + host + ") any->" + location
		}
		if want, got := rewrite(t, output), parseAlert(t, output, location, host).json(Logtest); got != want {
			t.Errorf("rendered\n%s\nwant\n%s", got, want)
		}
	}
	for _, name := range []string{"ruleset-stock", "ruleset-win"} {
		t.Run(name, func(t *testing.T) {
			for _, a := range recording.Lines[answer](t, "golden/analysis/"+name+".jsonl") {
				check(t, a.Output)
			}
		})
	}
	for _, name := range recording.Glob(t, "golden/analysis/custom/*.json") {
		t.Run(path.Base(name), func(t *testing.T) {
			for _, a := range decode[struct{ Answers []answer }](t, recording.Read(t, name)).Answers {
				check(t, a.Output)
			}
		})
	}
}

// TestLive_Recorded reproduces the recorded output of wazuh-analysisd in all formats.
func TestLive_Recorded(t *testing.T) {
	type recordedEvent struct {
		Name         string
		Message      string
		AlertsJSON   []json.RawMessage `json:"alerts.json"`
		ArchivesJSON []json.RawMessage `json:"archives.json"`
		AlertsLog    string            `json:"alerts.log"`
		ArchivesLog  string            `json:"archives.log"`
		FirewallLog  string            `json:"firewall.log"`
	}
	events := slices.Concat(recording.Lines[recordedEvent](t, "golden/analysis/live.jsonl"),
		recording.Lines[recordedEvent](t, "golden/analysis/builtin.jsonl"))
	for _, want := range events {
		t.Run(want.Name, func(t *testing.T) {
			if len(want.ArchivesJSON) != 1 || len(want.AlertsJSON) > 1 || want.ArchivesLog == "" {
				t.Skip("not applicable: a built-in decoder made no event or several, or the recording is cut")
			}
			archive := decode[object](t, want.ArchivesJSON[0])
			if archive.get("syscheck") != nil {
				t.Skip("not applicable: a FIM event: package replay compares those")
			}
			const stamp = "2026 Dec 18 21:38:02 "
			full := decode[string](t, archive.get("full_log"))
			source := strings.TrimSuffix(want.ArchivesLog[len(stamp):], " "+full+"\n")
			host, location, _ := strings.Cut(source, "->")
			if strings.HasPrefix(source, "(") {
				host, location = strings.Trim(strings.Fields(source)[0], "()"), source
			}
			r := parseAlert(t, want.ArchivesJSON[0], location, host)
			if got, want := r.json(Archive), rewrite(t, want.ArchivesJSON[0]); got != want {
				t.Errorf("archives.json\n%s\nwant\n%s", got, want)
			}
			if got := string(New(r.options).AppendArchive(nil, &r.event)); got != want.ArchivesLog {
				t.Errorf("archives.log\n%s\nwant\n%s", got, want.ArchivesLog)
			}
			if want.FirewallLog != "" {
				if got := string(New(r.options).AppendFirewall(nil, &r.event)); got != want.FirewallLog {
					t.Errorf("firewall.log\n%s\nwant\n%s", got, want.FirewallLog)
				}
			}
			if len(want.AlertsJSON) == 0 {
				return
			}
			r = parseAlert(t, want.AlertsJSON[0], location, host)
			if got, want := r.json(Alert), rewrite(t, want.AlertsJSON[0]); got != want {
				t.Errorf("alerts.json\n%s\nwant\n%s", got, want)
			}
			if archive.get("agentless") != nil { // add agent 000's label by hand: alerts.log shows it, but an agentless event's JSON doesn't
				r.labels = NewLabels([]Label{{Key: "site", Value: "hq"}}, false)
			}
			if slices.ContainsFunc(r.event.Dynamic, func(f event.DynamicField) bool { return f.Value[0] == '[' }) {
				return // can't compare alerts.log: it shows arrays with spacing that the JSON lacks
			}
			r.event.Full = full
			head, _, _ := strings.Cut(want.AlertsLog, "\n")
			_, r.verdict.Rule.Groups, _ = strings.Cut(head, " - ")
			text, gap := New(r.options).AppendText(nil, &r.event, &r.verdict, r.labels)
			if got := string(InsertPosition(text, gap, r.position)); got != want.AlertsLog {
				t.Errorf("alerts.log\n%s\nwant\n%s", got, want.AlertsLog)
			}
		})
	}
}

package integration

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"unicode/utf16"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/platform/cjson"
)

// message holds the values from which the body of a request is made.
type message struct {
	*forward.Alert
	record []byte // Alert.Record as valid UTF-8
	root   cjson.Value
	link   string // the alert in the web UI; "" if there is none
	apiKey string
}

func newMessage(a *forward.Alert, links forward.Links) *message {
	record := strings.ToValidUTF8(a.Record, "\uFFFD")
	m := &message{Alert: a, record: []byte(record), link: links.To(a)}
	m.root, _ = new(cjson.Document).Parse(record) // the forwarder has parsed it before
	return m
}

func (m *message) title() string {
	return m.countPrefix() + cmp.Or(strings.TrimSpace(m.Description), fmt.Sprint("Rule ", m.RuleID))
}

func (m *message) log() string { return m.root.Get("full_log").Text() }

// host returns the name of the machine that the alert is about.
func (m *message) host() string {
	return cmp.Or(m.Device, m.root.Get("agentless").Get("host").Text(), m.root.Get("agent").Get("name").Text(), "unknown")
}

// problem returns the problem whose beginning or end the message announces, unless it stands for several alerts.
func (m *message) problem() forward.Problem {
	if m.count() > 1 {
		return forward.Problem{}
	}
	return m.Problem()
}

// grade returns how many of the ascending levels the alert reaches. The end of a problem of the
// cluster reaches none: it has the level of the beginning only so that filters pass both.
func (m *message) grade(levels ...int) int {
	if m.problem().HasEnded {
		return 0
	}
	n, _ := slices.BinarySearch(levels, m.Level+1)
	return n
}

// severity returns 0, 1 or 2, with the boundaries of Wazuh's integrations.
func (m *message) severity() int { return m.grade(5, 8) }

type fact struct{ name, value string }

// facts returns the lines that a chat message has besides the title and the log. No value is empty.
func (m *message) facts() []fact {
	var agent string
	if a := m.root.Get("agent"); a.Exists() && m.Device == "" {
		agent = "(" + a.Get("id").Text() + ") - " + a.Get("name").Text()
	}
	return slices.DeleteFunc([]fact{
		{"Alerts", m.span()},
		{"Agent", agent},
		{"Device", m.Device},
		{"Agentless Host", m.root.Get("agentless").Get("host").Text()},
		{"Location", m.Location},
		{"Rule ID", fmt.Sprintf("%d (Level %d)", m.RuleID, m.Level)},
		{"Sigma Rule", m.SigmaID},
		{"Rule Author", m.SigmaAuthor},
		{"Event Time", m.Written},
		{"Bots", m.noiseNote()},
	}, func(f fact) bool { return strings.TrimSpace(f.value) == "" })
}

// advice returns the lines of the rule's advice. A message for several rules has none.
func (m *message) advice() (facts []fact) {
	if m.Fold != nil && m.Fold.RuleID == 0 {
		return nil
	}
	for _, part := range m.Advice.Parts() {
		facts = append(facts, fact{part.Title, part.Text})
	}
	return facts
}

// logRoom returns the limit for the log in a chat message, which shares its room with the advice.
func (m *message) logRoom() int { return maxLog - len(m.advice())*adviceRoom }

// fit escapes text, if escape isn't nil, and cuts the result to limit UTF-16 units. A cut text
// ends in "…", after a whole character or escape.
func fit(text string, limit int, escape func(string) string) string {
	var out strings.Builder
	units, end := 0, 0
	for _, c := range text {
		piece := string(c)
		if escape != nil {
			piece = escape(piece)
		}
		for _, c := range piece {
			units += utf16.RuneLen(c)
		}
		if units > limit {
			return out.String()[:end] + "…"
		}
		out.WriteString(piece)
		if units < limit { // there is still room for the mark
			end = out.Len()
		}
	}
	return out.String()
}

// object is a JSON object.
type object map[string]any

// with adds a member unless its value is empty, and returns o.
func (o object) with(name, value string) object {
	if value != "" {
		o[name] = value
	}
	return o
}

func (o object) add(members map[string]json.RawMessage) {
	for name, value := range members {
		o[name] = value
	}
}

package forward

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
	"time"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/analysis/event"
	"testudo/internal/platform/cjson"
	"testudo/internal/platform/jsontext"
)

// Source selects the files to read. Its value is part of the name of a saved position.
type Source string

// The sources.
const (
	JSON Source = "json" // alerts.json
	Text Source = "log"  // alerts.log

	Archives Source = "archives" // archives.json; only for a Bulk, because its records may lack a rule
)

// Alert is an alert as read from one of the sources.
type Alert struct {
	Record string // the complete text in the file, without the final newline
	head

	File   string // the day file, relative to logs/alerts and without ".gz"; empty if the alert was never in one
	Offset int64  // where Record starts in the uncompressed file

	Stamp       string   // the time, as the source writes it
	Written     string   // the own time of a late event; only from alerts.json
	Description string   // the rule's description
	Groups      []string // the rule's groups; the source Text gives one comma-separated string
	Location    string   // where the event was logged, such as "/var/log/auth.log"
	Origin      string   // agent and location, such as "(web-01) 10.0.0.5->/var/log/auth.log"
	SrcLocation string   // the client's country and region, such as "GB / England"
	Device      string   // the syslog device or HTTP sender; set only if the source is JSON
	AgentGroups []string // the agent's groups, if the alert names them; see Destination.AgentGroups

	// The UUID and the author of a Sigma rule. The licence of public rules demands that every
	// message about a match names the author.
	SigmaID, SigmaAuthor string

	Advice event.Advice // see LookUpAdvice

	// CutTo is set by a destination that sends only a part of the alert, to the number of
	// bytes that it had room for. The Forwarder counts such alerts and warns of them.
	CutTo int

	// These fields are set only if the alert's source is Text.
	SrcIP, SrcPort, DstIP, DstPort, User string
	Log                                  string // the first line of the log
	Details                              string // the lines of the labels, the log and the decoded fields

	Withheld bool  // the destination has refused this alert; see Destination.Splits
	Fold     *Fold // set if the alert stands for several

	agentID    string   // set only if the source is JSON
	agentName  string   // likewise
	hostname   string   // host name of the syslog header; set only for the node's own agent id
	link       string   // replaces the usual result of Links.To
	start, end position // where the record starts and ends
}

// head holds the values at the start of a record, which are cheap to read.
type head struct {
	Time          time.Time
	Level, RuleID int
	Mail          bool // the alert is marked for email
}

// Tree parses the alert's record and returns its root object. The alert must come from
// alerts.json.
func (a *Alert) Tree() cjson.Value {
	root, _ := new(cjson.Document).Parse(a.Record)
	return root
}

// HealthField returns a field of an alert about the cluster's health, such as "state". It returns ""
// for any other alert, and for an agent's imitation. It ignores the rule and the decoder, because
// those differ with users' rules and with wazuh-analysisd.
func (a *Alert) HealthField(name string) string {
	if a.Location != event.HealthSource {
		return ""
	}
	if strings.HasPrefix(a.Record, textStart) {
		if strings.HasPrefix(a.Origin, "(") {
			return ""
		}
		return lastLine(a.Details, "\ncluster_health."+name+": ")
	}
	root := a.Tree()
	if root.Get("agent").Get("id").Text() != event.NodeID {
		return ""
	}
	return root.Get("data").Get("cluster_health").Get(name).Text()
}

// ShownOrigin is like Origin, but names a device in place of the node that has received its log.
func (a *Alert) ShownOrigin() string {
	if a.Device == "" {
		return a.Origin
	}
	return a.Device + "->" + a.Location
}

// Credit returns a line such as "Sigma rule UUID by AUTHOR", or "" if the alert has neither.
func (a *Alert) Credit() string {
	if a.SigmaID+a.SigmaAuthor == "" {
		return ""
	}
	credit := "Sigma rule " + a.SigmaID
	if a.SigmaAuthor != "" {
		credit += " by " + a.SigmaAuthor
	}
	return strings.Join(strings.Fields(credit), " ")
}

// LookUpAdvice sets a.Advice. advise may be nil.
func (a *Alert) LookUpAdvice(advise event.Adviser) {
	if advise == nil {
		return
	}
	c := event.Citation{RuleID: a.RuleID, Description: a.Description, Location: a.Location, Sigma: event.SigmaRule{UUID: a.SigmaID}}
	a.Advice, _ = advise(c) // a message has no room for the reason why it lacks advice
}

// locate records that a is the last record that r has returned.
func (a *Alert) locate(r *reader) {
	a.File, a.Offset = r.began.File, r.began.Offset
	a.start, a.end = r.began, r.at
}

// Place returns the alert's position as the URLs of the web UI have it, such as
// "20260514-0-4711-c5e03a9". It returns "" if the alert doesn't come from a file.
func (a *Alert) Place() string {
	if a.File == "" {
		return ""
	}
	id := dayfile.IDOf(a.File)
	check := dayfile.Check(a.Time, a.RuleID, leadingNumber([]byte(a.agentID)))
	return fmt.Sprintf("%d-%d-%d-c%s", id.Day, id.Number, a.Offset, check)
}

const (
	jsonTime  = "2006-01-02T15:04:05.000-0700"
	textStart = "** Alert "
	maxDepth  = 16 // maximum JSON nesting while reading a record's head
)

// readHead reads the start of a record. It reports false if the record isn't an alert.
func (s Source) readHead(record []byte) (h head, ok bool) {
	if s == Text {
		return textHead(record)
	}
	in := jsontext.NewScanner(record, jsontext.Lenient)
	hasRule := false
	for in.Enter('{'); (h.Time.IsZero() || !hasRule) && in.More('}'); {
		switch string(in.Key()) {
		case "timestamp":
			h.Time, _ = time.Parse(jsonTime, string(in.String())) // checked below
		case "rule":
			readRule(&in, &h)
			hasRule = true
		default:
			in.Skip(maxDepth)
		}
	}
	return h, in.OK() && hasRule && !h.Time.IsZero()
}

func readRule(in *jsontext.Scanner[[]byte], h *head) {
	for in.Enter('{'); in.More('}'); {
		switch string(in.Key()) {
		case "level":
			h.Level = leadingNumber(in.Number())
		case "id":
			h.RuleID = leadingNumber(in.String())
		case "mail":
			h.Mail = string(in.Literal()) == "true"
		default:
			in.Skip(maxDepth)
		}
	}
}

// textHead reads the first and the third line of a record such as this:
//
//	** Alert 1700000000.512: mail  - syslog,sshd,
//	2023 Nov 14 22:13:20 (web-01) 10.0.0.5->/var/log/auth.log
//	Rule: 5712 (level 10) -> 'Brute force.'
func textHead(record []byte) (h head, ok bool) {
	rest, isAlert := bytes.CutPrefix(record, []byte(textStart))
	h.Time = time.Unix(int64(leadingNumber(rest)), 0)
	_, rest, _ = bytes.Cut(rest, []byte(" "))
	h.Mail = bytes.HasPrefix(rest, []byte("mail"))
	_, rest, _ = bytes.Cut(rest, []byte("\nRule: "))
	h.RuleID = leadingNumber(rest)
	_, rest, hasLevel := bytes.Cut(rest, []byte(" (level "))
	h.Level = leadingNumber(rest)
	return h, isAlert && hasLevel
}

// leadingNumber returns the value of the digits at the start of text, or 0.
func leadingNumber(text []byte) int {
	end := 0
	for end < len(text) && text[end] >= '0' && text[end] <= '9' {
		end++
	}
	number, _ := strconv.Atoi(string(text[:end]))
	return number
}

// Parse reads a whole record. It reports false if the record isn't an alert.
func (s Source) Parse(record string) (*Alert, bool) {
	h, ok := s.readHead([]byte(record))
	if !ok {
		return nil, false
	}
	return s.readRest(record, h, new(cjson.Document))
}

func (s Source) readRest(record string, h head, scratch *cjson.Document) (a *Alert, ok bool) {
	a = &Alert{Record: record, head: h}
	if s == Text {
		return a, a.readText()
	}
	root, ok := scratch.Parse(record)
	rule, agent := root.Get("rule"), root.Get("agent")
	a.agentID = agent.Get("id").Text()
	if a.agentID == event.NodeID {
		a.Device = agent.Get("device").Text()
		a.hostname = root.Get("predecoder").Get("hostname").Text()
	}
	a.Stamp = root.Get("timestamp").Text()
	a.Written = root.Get("event_timestamp").Text()
	a.Description = rule.Get("description").Text()
	a.Location = root.Get("location").Text()
	geo := root.Get("GeoLocation")
	place := event.Place{Country: geo.Get("country_code").Text(), Region: geo.Get("region_name").Text()}
	a.SrcLocation = place.Label()
	a.SigmaID = rule.Get("sigma").Get("id").Text()
	a.SigmaAuthor = rule.Get("sigma").Get("author").Text()
	for group := range rule.Get("groups").All() {
		a.Groups = append(a.Groups, group.Text())
	}
	for group := range agent.Get("groups").All() {
		a.AgentGroups = append(a.AgentGroups, group.Text())
	}
	sender := agent.Get("name").Text()
	a.agentName = sender
	if device := root.Get("agentless"); device.Exists() {
		sender = "(" + device.Get("script").Text() + ") " + device.Get("user").Text() + "@" + device.Get("host").Text()
	} else if ip := agent.Get("ip"); ip.Exists() {
		sender = "(" + sender + ") " + ip.Text()
	}
	a.Origin = sender + "->" + a.Location
	return a, ok
}

// readText reads the lines of a record of alerts.log.
func (a *Alert) readText() bool {
	const stampLength = len("2006 Jan 02 15:04:05")
	first, rest, _ := strings.Cut(a.Record, "\n")
	second, rest, _ := strings.Cut(rest, "\n")
	labels, rest, hasRule := strings.Cut("\n"+rest, "\nRule: ")
	if len(second) <= stampLength || !hasRule {
		return false
	}
	_, groups, _ := strings.Cut(first, "-")
	a.Groups = []string{strings.TrimLeft(groups, " ")}
	a.Stamp, a.Origin = second[:stampLength], second[stampLength+1:]
	a.Location = a.Origin
	if _, location, ok := strings.Cut(a.Origin, "->"); ok {
		a.Location = location
	}
	title, rest, _ := strings.Cut(rest, "\n")
	_, description, _ := strings.Cut(title, "'")
	a.Description = strings.TrimSuffix(description, "'")
	for _, field := range []struct {
		prefix string
		value  *string
	}{
		{"Src IP: ", &a.SrcIP}, {"Src Location: ", &a.SrcLocation}, {"Src Port: ", &a.SrcPort},
		{"Dst IP: ", &a.DstIP}, {"Dst Port: ", &a.DstPort}, {"User: ", &a.User},
	} {
		if line, ok := strings.CutPrefix(rest, field.prefix); ok {
			*field.value, rest, _ = strings.Cut(line, "\n")
		}
	}
	a.Log, _, _ = strings.Cut(rest, "\n")
	if strings.HasPrefix(a.Groups[0], "sigma,") {
		a.SigmaID = lastLine(rest, "\nsigma.id: ")
		a.SigmaAuthor = lastLine(rest, "\nsigma.author: ")
	}
	a.Details = rest
	if labels != "" {
		a.Details = labels[1:] + "\n" + rest
	}
	return true
}

// lastLine returns the rest of the last line that begins with prefix, or "".
func lastLine(text, prefix string) (value string) {
	if at := strings.LastIndex(text, prefix); at >= 0 {
		value, _, _ = strings.Cut(text[at+len(prefix):], "\n")
	}
	return value
}

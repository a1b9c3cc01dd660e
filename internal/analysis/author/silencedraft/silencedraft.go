// Package silencedraft drafts a silence, which stops an alert's rule for events with certain values
// (docs/reference/page.md#silences): a child rule for an XML rule, or a filter for a Sigma rule.
// It also reads such files back.
package silencedraft

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/analysis/author/explain"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/platform/lazyregexp"
)

// MaxReason is the maximum number of characters in the reason for a silence.
const MaxReason = 300

// Value is a value of an alert to which a silence can be limited.
type Value struct {
	Key       string // "agent", or the path of a field in the alert, such as "data.srcip"
	Text      string
	Query     string // selects the alerts that have the value, in the language of package alertquery
	Telling   bool   // a silence without the value is probably too wide
	Suggested bool
	LogStart  string // if set, a rule can't test the field, and tests that the log begins with this text
	Unusable  string // why a rule can't test the value, or ""

	condition string // lines of XML or YAML
}

// Affected is another rule that no longer sees the events that a silence covers.
type Affected struct {
	*event.Rule
	File string
}

// Silence holds the choices for silencing one alert.
type Silence struct {
	Values   []Value
	Affected []Affected
	Counts   bool // the rule fires after several events, of which the silence tests only the last

	cause    *explain.Cause
	rules    *ruleset.Ruleset
	filtered []string // for a Sigma rule, the ids or names of the detections to filter

	avoided []int // see AvoidIDsOf
}

// File is a draft of a silence, for the directory etc/rules.
type File struct{ Name, Text string }

// New returns the choices for an alert whose cause has been explained with the given rules. It
// fails if no silence could work.
func New(rules *ruleset.Ruleset, c *explain.Cause) (*Silence, error) {
	x := &Silence{cause: c, rules: rules}
	var err error
	switch {
	case c.Event.ForwardedRule != 0:
		err = errors.New("another manager raised this alert; silence it there")
	case c.Instead != nil && ruleset.IsSilence(c.Instead.File):
		err = errCovered(c.Instead.File)
	case !c.Matches || c.Instead != nil:
		err = fmt.Errorf("with the present ruleset, rule %d doesn't fire for this event; open a newer alert", c.Rule.ID)
	case c.Sigma != nil:
		err = x.prepareFilter()
	default:
		err = x.prepareRule()
	}
	if err != nil {
		return nil, err
	}
	for i := range x.Values {
		v := &x.Values[i]
		isSubject := slices.Contains(subjects, v.Key) || c.Sigma != nil && slices.Contains(steps, v.Key)
		v.Telling = v.Telling || slices.Contains(origins, v.Key) || !x.Counts && isSubject
		v.Suggested = v.Telling && v.Unusable == ""
	}
	return x, nil
}

// The values that a draft starts with. The events that a rule counts mostly share their origin,
// but not their subject.
var (
	origins  = []string{"agent", "location", "data.srcip", "data.win.eventdata.ipAddress"}
	subjects = []string{
		"data.srcuser", "data.dstuser", "syscheck.path", "syscheck.value_name", "data.file", "data.sca.check.id", "data.audit.exe",
		"data.win.eventdata.targetUserName", "data.win.eventdata.image", "data.win.eventdata.parentImage", "data.win.eventdata.commandLine",
	}
	// A Sigma rule reports a step. Without these, a silence would cover each later step of that kind.
	steps = []string{
		"data.command", "data.audit.command_line", "data.audit.written_file",
		"data.win.eventdata.scriptBlockText", "data.win.eventdata.targetObject", "data.win.eventdata.details",
		"data.win.eventdata.targetFilename", "data.win.eventdata.sourceImage", "data.win.eventdata.imageLoaded",
		"data.win.eventdata.pipeName", "data.win.eventdata.objectDN", "data.win.eventdata.subjectUserName",
	}
)

// Note says why, by whom and for how long alerts are silenced.
type Note struct {
	Reason, Author string
	ruleset.Terms
}

// Draft returns the file of a silence for events that have all the chosen values. id is that of
// the new XML rule, from NextID; a Sigma filter has none.
func (x *Silence) Draft(chosen []Value, n Note, id int) (File, error) {
	if len(chosen) == 0 {
		return File{}, errors.New("tick at least one value; to turn a rule off for all events, overwrite or exclude it")
	}
	if utf8.RuneCountInString(n.Reason) > MaxReason {
		return File{}, fmt.Errorf("the reason can have %d characters", MaxReason)
	}
	var conditions strings.Builder
	for _, v := range chosen {
		if v.Unusable != "" {
			return File{}, fmt.Errorf("%s can't be part of a silence: %s", v.Key, v.Unusable)
		}
		conditions.WriteString(v.condition)
	}
	author := strings.ReplaceAll(n.Author, "(by", "[by") // Read takes the last "(by" for the author's
	title := oneLine(fmt.Sprintf("Silences rule %d: %s (by %s)", x.cause.Rule.ID, n.Reason, author))
	var f File
	if x.cause.Sigma != nil {
		f = x.filterFile(title, conditions.String())
	} else {
		f = x.ruleFile(title, conditions.String(), id)
	}
	f.Text = n.WriteInto(f.Name, f.Text)
	return f, nil
}

// maxClaims bounds the ids that Save tries while other users take them.
const maxClaims = 100

// Save stores the silence as a new file, and returns its name. create must fail with fs.ErrExist
// rather than overwrite a file, so that the name of a file claims its rule's id.
func (x *Silence) Save(chosen []Value, n Note, create func(File) error) (name string, _ error) {
	id := 0
	for range maxClaims {
		id = x.NextID(id)
		if id == 0 {
			break
		}
		f, err := x.Draft(chosen, n, id)
		if err != nil {
			return "", err
		}
		if err := create(f); !errors.Is(err, fs.ErrExist) {
			return f.Name, err
		}
		if ruleset.IsSigma(f.Name) {
			return "", fmt.Errorf("the same filter is in %s already", f.Name)
		}
	}
	return "", errors.New("no free rule ID was found; 'testudo doctor' says if the node can't load the present silences")
}

// headerHostKey is the Key of the host in the syslog header.
const headerHostKey = "predecoder.hostname"

// hostValue returns the Value for the host that has written the line, without its condition. A relay, a
// shipper and even an agent's file can deliver the lines of many hosts.
func hostValue(a *explain.Recorded, e *event.Event) (_ Value, hasHost bool) {
	host := e.Writer()
	v := Value{Key: headerHostKey, Text: host, Telling: true}
	switch {
	case host == a.Predecoder.Hostname:
		hasHost = e.AgentID == event.NodeID || host != a.Agent.Name
		v.Query = alertquery.Term(headerHostKey, host)
	case a.Agent.Device != "":
		hasHost = true
		v.Key = alertquery.AgentDevice
		v.Query = alertquery.Term(alertquery.AgentDevice, host)
	case e.Host != "" && e.Host != a.Agent.Name: // the alert has the name only in its log
		hasHost = true
		v.Key = "host"
		v.Query = "full_log:" + alertquery.Quote(host)
	}
	if !hasHost {
		return Value{}, false
	}
	return v, true
}

// isInHostname reports whether a rule can test a result of hostValue as the event's host name, which
// Wazuh and Testudo 0.4 understand too.
func isInHostname(host Value, e *event.Event) bool {
	return e.AgentID == event.NodeID && host.Text == e.Hostname
}

// oneLine replaces each run of blanks and invisible characters by one space.
func oneLine(text string) string {
	isGap := func(r rune) bool { return r == ' ' || r == utf8.RuneError || !unicode.IsPrint(r) }
	return strings.Join(strings.FieldsFunc(text, isGap), " ")
}

// plainName matches the names of fields that need no escape in XML, YAML or a search. An event can
// choose its fields' names.
var plainName = lazyregexp.New(`^[A-Za-z][\w.-]*$`)

// fieldValue returns the Value of a field, without its condition.
func fieldValue(f explain.Field) Value {
	v := Value{Key: f.Path, Text: f.Value, Query: alertquery.Term(f.Path, f.Value)}
	switch {
	case f.IsList:
		v.Unusable = "it is a list"
	case f.Value == "":
		v.Unusable = "it is empty"
	case !plainName.MatchString(f.Name):
		v.Unusable = "its name has special characters"
	}
	return v
}

// locationValue returns the Value for the file or device from which a node itself got the event.
func locationValue(a *explain.Recorded) Value {
	return Value{Key: "location", Text: a.Location, Query: alertquery.All(alertquery.Term(alertquery.AgentID, event.NodeID), alertquery.Term("location", a.Location))}
}

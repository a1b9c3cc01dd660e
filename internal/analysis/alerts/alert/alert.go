// Package alert formats alerts and archived events as JSON and text. It renders the records
// of alerts.json, archives.json, alerts.log, archives.log and firewall.log, byte for byte
// as a Wazuh 4.7.5 manager does, except where other programs couldn't read them.
//
// A Renderer only appends to buffers. An alert's id includes its position in the file,
// which only the file's writer knows. The rendering methods therefore leave the
// position out and return the index at which to insert it.
package alert

import (
	"strconv"
	"sync/atomic"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/syncmap"
)

// Options holds the settings that apply to all alerts of a node.
type Options struct {
	Manager    string         // full host name of this node
	Cluster    *Cluster       // nil leaves the cluster out of alerts
	LogLevel   int            // log_alert_level: minimum level for an alert
	MailLevel  int            // email_alert_level: minimum level for marking an alert for mail
	Custom     string         // custom_alert_output: format of alerts.log; "" for the default
	Zone       *time.Location // time zone of the timestamps; nil means local time
	Techniques Techniques     // MITRE name lookup; if nil, alerts show only the ids
}

// Cluster names the cluster and this node.
type Cluster struct {
	Name, Node string
}

// Renderer renders events. It is safe for concurrent use.
type Renderer struct {
	options Options
	rules   syncmap.Map // cache that maps *event.Rule to *ruleText
	manager []byte      // pre-rendered JSON: `"manager":{"name":"..."},"id":"`
	name    []byte      // the manager's name as a JSON string
	cluster []byte      // `,"cluster":{...}`, empty without a cluster
	custom  []customPart
	second  atomic.Pointer[moment]
	layouts layouts
}

// New returns a Renderer.
func New(options Options) *Renderer {
	if options.Zone == nil {
		options.Zone = time.Local
	}
	r := &Renderer{
		rules:   syncmap.New(),
		options: options,
		name:    jsontext.AppendValid(nil, options.Manager),
		custom:  parseCustom(options.Custom),
	}
	r.manager = append(append([]byte(`"manager":{"name":`), r.name...), `},"id":"`...)
	if c := options.Cluster; c != nil {
		r.cluster = jsontext.AppendValid([]byte(`,"cluster":{"name":`), c.Name)
		r.cluster = append(jsontext.AppendValid(append(r.cluster, `,"node":`...), c.Node), '}')
	}
	return r
}

// IsAlert reports whether an event for which rule fired becomes an alert.
func (r *Renderer) IsAlert(rule *event.Rule) bool {
	return rule != nil && rule.Level > 0 && !rule.NoLog &&
		(rule.AlwaysLog || rule.Level >= r.options.LogLevel)
}

func (r *Renderer) isMail(rule *event.Rule) bool {
	return !rule.NoMail && (rule.Mail || rule.Level >= r.options.MailLevel)
}

// rule returns the pre-rendered text of a rule. It renders it on first use and caches
// it.
func (r *Renderer) rule(rule *event.Rule) *ruleText {
	if text, ok := r.rules.Load(rule); ok {
		return text.(*ruleText)
	}
	text, _ := r.rules.LoadOrStore(rule, r.newRuleText(rule))
	return text.(*ruleText)
}

// ForgetRules clears the cache of rendered rules. Call it after a change of ruleset.
func (r *Renderer) ForgetRules() { r.rules.Clear() }

// moment is one second, formatted in each of the ways that the output files need.
type moment struct {
	unix  int64
	shown int64  // the Unix time that a reader parses; it differs if the UTC offset has seconds
	epoch string // start of an alert id, such as "1797629619."
	json  string // start of a JSON timestamp, such as "2026-12-18T21:33:39."
	zone  string // UTC offset, such as "+0000"
	text  string // timestamp in the text logs, such as "2026 Dec 18 21:33:39 "
}

// moment returns the formatted timestamps for t, to the second. It caches the last result,
// because most events arrive in the same second as the previous one.
func (r *Renderer) moment(t time.Time) *moment {
	unix := t.Unix()
	if m := r.second.Load(); m != nil && m.unix == unix {
		return m
	}
	t = t.In(r.options.Zone)
	_, offset := t.Zone()
	m := &moment{
		unix:  unix,
		shown: unix + int64(offset%60),
		epoch: strconv.FormatInt(unix, 10) + ".",
		json:  t.Format("2006-01-02T15:04:05."),
		zone:  t.Format("-0700"),
		text:  t.Format("2006 Jan 02 15:04:05 "),
	}
	r.second.Store(m)
	return m
}

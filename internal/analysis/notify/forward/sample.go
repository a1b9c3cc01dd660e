package forward

import (
	"os"
	"strings"
	"time"

	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/event"
	"testudo/internal/installation/config"
)

// SampleRule is the rule id of the sample alert. No shipped rule has it.
const SampleRule = 999999

// Sample is one alert as a record of alerts.json and of alerts.log.
type Sample struct{ JSON, Text string }

func (s Sample) of(source Source) string {
	if source == Text {
		return s.Text
	}
	return s.JSON
}

// Author describes the node in the alerts that only destinations get: samples and summaries.
type Author struct {
	Links
	Cluster   string
	MailLevel int // see alert.Options
}

// AuthorOf returns the Author of a node with the configuration cfg.
func AuthorOf(cfg *config.Config) *Author {
	return &Author{Links: LinksOf(cfg), Cluster: cfg.Cluster.Name, MailLevel: cfg.Analysis.EmailAlertLevel}
}

// NewSample renders an alert of this node that says that it is a test.
func NewSample(cfg *config.Config, level int) (Sample, error) {
	rule := &event.Rule{
		ID:          SampleRule,
		Level:       level,
		Description: "TEST: sample alert from Testudo. No action is needed.",
		Groups:      "testudo_test,",
	}
	text := "This is a test of node " + cfg.Cluster.NodeName + " and its destination of alerts. Nothing has happened."
	return AuthorOf(cfg).render(rule, "testudo-alerts-test", text)
}

// render returns an alert of the present time.
func (a *Author) render(rule *event.Rule, location, text string, fields ...event.DynamicField) (Sample, error) {
	host, err := os.Hostname()
	if err != nil {
		return Sample{}, err
	}
	var e event.Event
	if err := e.Parse("1:"+location+":"+text, time.Now(), host); err != nil {
		return Sample{}, err
	}
	e.Dynamic = fields
	verdict := &event.Verdict{Rule: rule, Description: rule.Description, Fired: 1}
	r := alert.New(alert.Options{Manager: host, Cluster: &alert.Cluster{Name: a.Cluster, Node: a.Node}, MailLevel: a.MailLevel})
	object, objectGap := r.AppendJSON(nil, &e, verdict, nil, alert.Alert)
	lines, linesGap := r.AppendText(nil, &e, verdict, nil)
	return Sample{
		JSON: string(alert.InsertPosition(object, objectGap, 0)),
		Text: strings.TrimSuffix(string(alert.InsertPosition(lines, linesGap, 0)), "\n"),
	}, nil
}

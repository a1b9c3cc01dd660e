package alert

import (
	"testudo/internal/analysis/event"
	"testudo/internal/platform/jsontext"
)

// Label is one label of an agent.
type Label struct {
	Key, Value string
	Hidden     bool // shown only with analysisd.show_hidden_labels
	Internal   bool // never shown among an alert's labels
}

// ipLabel is the internal label that holds an agent's address.
const ipLabel = "_agent_ip"

// Labels holds an agent's labels, rendered once for all its alerts. A nil *Labels means
// no labels.
type Labels struct {
	ip   string
	json []byte // the alert's JSON member, `,"labels":{...}`; empty if there are no labels
	text []byte // a line for each label
}

// NewLabels renders labels. showHidden includes hidden ones.
func NewLabels(labels []Label, showHidden bool) *Labels {
	l := &Labels{}
	var (
		shown  []event.DynamicField
		member bool
	)
	for _, label := range labels {
		if label.Key == ipLabel && l.ip == "" {
			l.ip = label.Value
		}
		if label.Internal {
			continue
		}
		member = true
		if label.Hidden && !showHidden {
			continue
		}
		shown = append(shown, event.DynamicField{Name: label.Key, Value: label.Value})
		l.text = append(l.text, label.Key...)
		l.text = append(l.text, ": "...)
		l.text = append(l.text, label.Value...)
		l.text = append(l.text, '\n')
	}
	if member {
		l.json = append(newLayout(shown, nil).append([]byte(`,"labels":{`), shown, new(Outline)), '}')
	}
	return l
}

// AddGroups makes the JSON of alerts name the agent's groups in agent.groups.
func (l *Labels) AddGroups(groups []string) {
	l.json = jsontext.AppendArray(append(l.json, `,"groups":`...), groups, jsontext.AppendValid)
}

func (l *Labels) address() string {
	if l == nil {
		return ""
	}
	return l.ip
}

func (l *Labels) members() []byte {
	if l == nil {
		return nil
	}
	return l.json
}

func (l *Labels) lines() []byte {
	if l == nil {
		return nil
	}
	return l.text
}

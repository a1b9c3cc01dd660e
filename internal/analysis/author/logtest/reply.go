package logtest

import (
	"encoding/json"
	"fmt"
	"slices"

	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/author/explain"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/ruleset"
)

// reply is the response to a request. Its fields are in the same order as Wazuh's.
type reply struct {
	Message string `json:"message,omitempty"`
	Error   int    `json:"error"`
	Data    data   `json:"data"`
}

type data struct {
	Messages   []string        `json:"messages,omitempty"`
	Token      string          `json:"token,omitempty"`
	Output     json.RawMessage `json:"output,omitempty"`
	RulesDebug []string        `json:"rules_debug,omitempty"`
	Alert      *bool           `json:"alert,omitempty"`
	Code       *int            `json:"codemsg,omitempty"` // 0 normally, 1 with warnings, -1 with errors

	Advice      event.Advice         `json:"advice,omitzero"` // of the XML rule
	Sigma       []explain.SigmaMatch `json:"sigma,omitempty"`
	Explanation *Explanation         `json:"explanation,omitempty"`
}

// Explanation is added to a reply when the request has the explain option.
type Explanation struct {
	Errors   []string `json:"errors,omitempty"`   // why a new session's ruleset was rejected, with file and line
	Warnings []string `json:"warnings,omitempty"` // warnings about a new session's ruleset

	*explain.Report // nil if the line wasn't analysed
}

func (d *data) info(format string, args ...any) { d.note("INFO: ", 0, format, args...) }
func (d *data) warn(format string, args ...any) { d.note("WARNING: ", 1, format, args...) }
func (d *data) fail(format string, args ...any) { d.note("ERROR: ", -1, format, args...) }

func (d *data) note(level string, code int, format string, args ...any) {
	d.Messages = append(d.Messages, level+fmt.Sprintf(format, args...))
	if d.Code == nil || *d.Code == 0 || code < 0 {
		d.Code = &code
	}
}

// addSigma adds the matches of Sigma rules. Their alerts count like that of the XML rule.
func (d *data) addSigma(matches []explain.SigmaMatch) {
	d.Sigma = matches
	if slices.ContainsFunc(matches, func(m explain.SigmaMatch) bool { return m.Alert }) {
		d.Alert = new(true)
	}
}

func (d *data) problems(problems []*ruleset.Problem) {
	for _, p := range problems {
		switch {
		case d.Explanation != nil && p.Warning: // with the explain option, as on a node, a warning doesn't reject the ruleset
			d.Explanation.Warnings = append(d.Explanation.Warnings, p.Error())
		case d.Explanation != nil:
			d.Explanation.Errors = append(d.Explanation.Errors, p.Error())
		case p.OwnText: // only Testudo has this message, so leave it out of a Wazuh-style reply
		case p.Warning && !p.FailsLogtest:
			d.warn("%s", p.Text)
		default:
			d.fail("%s", p.Text)
		}
	}
	refusal := slices.IndexFunc(problems, func(p *ruleset.Problem) bool { return !p.Warning && p.Advice != "" })
	if d.Explanation == nil && refusal >= 0 { // a message of its own, so that Wazuh's stay word for word
		d.info("%s", problems[refusal].Error())
	}
}

// unknownTechniques warns about a rule's MITRE entries that aren't in the database.
func (d *data) unknownTechniques(entries []event.Technique, known alert.Techniques) {
	for _, entry := range entries {
		_, tactics, ok := known.Technique(entry.ID)
		isTactic := func(t alert.Tactic) bool { return t.ID == entry.Tactic }
		switch {
		case !ok:
			d.warn("Mitre Technique ID '%s' not found in database.", entry.ID)
		case entry.Tactic != "" && !slices.ContainsFunc(tactics, isTactic):
			d.warn("Mitre Tactic ID '%s' is not a tactic of '%s'.", entry.Tactic, entry.ID)
		}
	}
}

package coveragecmd

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"testudo/internal/analysis/coverage"
	"testudo/internal/analysis/coverage/eventtype"
	"testudo/internal/cli/command"
	"testudo/internal/platform/terminal"
)

// printer builds the text of a report.
type printer struct {
	strings.Builder
	env *command.Env
}

// line adds a line that may hold other people's text.
func (p *printer) line(format string, args ...any) {
	p.WriteString(terminal.Printable(fmt.Sprintf(format, args...)) + "\n")
}

// step adds a line whose commands get the flags of this one.
func (p *printer) step(indent, text string) {
	if text != "" {
		p.WriteString(indent + p.env.Hints.Complete(terminal.Printable(text)) + "\n")
	}
}

func (p *printer) table(columns []terminal.Column, rows [][]string) {
	p.WriteString("\n" + command.SparseTable(columns, rows, p.env.Width()))
}

func (p *printer) fleet(r *coverage.Report) {
	if r.Agents == 0 {
		p.line("No agent was found.")
		return
	}
	p.line("%s", r.Sentence())
	p.kinds(r.Kinds)
	p.findings(r.Findings())
	if len(r.Notes) > 0 {
		p.line("")
	}
	for _, note := range r.Notes {
		p.line("%s", note)
	}
	p.acceptances(r.Acceptances)
	if len(r.Groups) > 1 {
		p.groups(r.Groups)
	}
	p.hosts(r)
}

func (p *printer) kinds(kinds []coverage.Summary) {
	columns := make([]terminal.Column, 0, len(coverage.States)+2)
	columns = append(columns, terminal.Column{Title: "kind"})
	for _, state := range coverage.States {
		columns = append(columns, terminal.Column{Title: state.Words(), Right: true, Optional: state == coverage.NotApplicable})
	}
	rows := make([][]string, len(kinds))
	for i, k := range kinds {
		rows[i] = []string{k.Kind.Noun()}
		for _, state := range coverage.States {
			cell := ""
			if n := k.Hosts[state]; n > 0 || state == coverage.Reported {
				cell = strconv.Itoa(n)
			}
			rows[i] = append(rows[i], cell)
		}
		rows[i] = append(rows[i], k.RuleCounts())
	}
	p.table(append(columns, terminal.Column{Title: "rules"}), rows)
}

func (p *printer) findings(findings []coverage.Finding) {
	for _, f := range findings {
		p.line("")
		p.line("%s", f.Text)
		for _, c := range f.Causes {
			p.line("  %s", c.Text)
			p.step("    ", c.Step)
		}
	}
}

func (p *printer) acceptances(all []coverage.Acceptance) {
	if len(all) > 0 {
		p.WriteString("\n" + acceptanceTable(all, p.env.Width()))
	}
}

func withKinds(columns ...terminal.Column) []terminal.Column {
	for _, kind := range eventtype.Kinds {
		columns = append(columns, terminal.Column{Title: kind.Noun()})
	}
	return columns
}

func (p *printer) groups(groups []coverage.Group) {
	rows := make([][]string, len(groups))
	for i, g := range groups {
		rows[i] = []string{g.Name}
		for _, kind := range eventtype.Kinds {
			rows[i] = append(rows[i], g.Kinds[kind].Share())
		}
	}
	p.table(withKinds(terminal.Column{Title: "covered in group"}), rows)
}

func (p *printer) hosts(r *coverage.Report) {
	if len(r.Hosts) == 0 {
		p.line("")
		p.line("No host lacks this kind.")
		return
	}
	rows := make([][]string, len(r.Hosts))
	for i, h := range r.Hosts {
		rows[i] = []string{h.ID, h.Name}
		for _, s := range h.Kinds {
			rows[i] = append(rows[i], s.Cell())
		}
	}
	p.table(withKinds(terminal.Column{Title: "id"}, terminal.Column{Title: "host"}), rows)
	if len(r.Hosts) < r.Total {
		p.line("%d of %d hosts; --limit 0 lists all.", len(r.Hosts), r.Total)
	}
	p.step("", "'testudo coverage --agent AGENT' shows one host, and 'testudo coverage rules' lists the rules.")
}

func (p *printer) host(r *coverage.Report) {
	h := &r.Hosts[0]
	if h.Unknown != "" {
		p.line("The coverage of %s (%s) is unknown, because %s.", h.Name, h.ID, h.Unknown)
	} else {
		p.line("%s (%s) runs %s, and has been watched since %s UTC.", h.Name, h.ID, h.Platform.Title(), h.Since.UTC().Format(time.DateTime))
	}
	rows := make([][]string, len(h.Kinds))
	for i, s := range h.Kinds {
		last := ""
		if !s.Last.IsZero() {
			last = s.Last.UTC().Format(time.DateTime)
		}
		rows[i] = []string{s.Kind.Noun(), s.State.Words(), last, s.RuleShare()}
	}
	p.table([]terminal.Column{{Title: "kind"}, {Title: "state"}, {Title: "last event (UTC)"}, {Title: "rules that can fire", Right: true}}, rows)
	for _, s := range h.Kinds {
		if s.Detail != "" {
			p.line("")
			p.line("%s: %s", s.Kind.Noun(), s.Detail)
			p.step("  ", s.Step)
		}
	}
	p.findings(r.Unjudged)
}

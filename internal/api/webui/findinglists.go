package webui

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/api/functions/fleetapi"
)

// findingLists are the tabs of the view Vulnerabilities.
var findingLists = map[string]*fleetList{
	"updates": {
		One:    "update",
		Many:   "updates",
		Order:  "known exploited first, then by severity",
		Search: "CVE or package",
		Columns: []fleetColumn{
			{"Update", ""}, {"Severity", "rating"}, {"Agents", "n"}, {"CVEs", "n"}, {"System", ""}, {"Upgrade to", ""},
		},
		source: sourceOf(fleetapi.Updates, updateCells),
	},
	"cves": {
		One:     "CVE",
		Many:    "CVEs",
		Order:   "known exploited first, then by severity",
		Search:  "CVE or package",
		Columns: []fleetColumn{{"CVE", ""}, {"Severity", "rating"}, {"Agents", "n"}, {"Updates", "text"}, {"Description", "text"}},
		source:  sourceOf(fleetapi.CVEs, cveCells),
	},
	"agents": {
		One:    "agent",
		Many:   "agents",
		Order:  "the most exposed first; + marks a partly scanned agent, which may have more",
		Search: "Agent’s name, or a whole CVE",
		Columns: []fleetColumn{
			{"Agent", ""}, {"Severity", "rating"}, {"CVEs", "n"}, {"Critical", "n"}, {"High", "n"},
			{"Uncovered packages", "n"}, {"System", "text"},
		},
		source: sourceOf(fleetapi.Exposed, exposureCells),
	},
	"findings": {
		One:    "finding",
		Many:   "findings",
		Order:  "sorted by agent and package",
		Search: "CVE or package",
		Columns: []fleetColumn{
			{"CVE", ""}, {"Severity", "rating"}, {"Agent", ""}, {"Package", "text"},
			{"Installed", ""}, {"Upgrade to", ""}, {"Status", "text"},
		},
		source: sourceOf(fleetapi.Findings, findingCells),
	},
}

func updateCells(p *fleetPage, u fleetapi.Update) []fleetCell {
	origin := cmp.Or(u.Origin, fleetapi.NoOrigin)
	if p.Uncovered == nil { // a master of 0.4 refuses this filter
		origin = ""
	}
	agents := p.to(p.listOfAgents(), "update", u.Name, "system", u.System, "origin", origin)
	cves := p.to("cves", "update", u.Name, "system", u.System, "origin", origin)
	name := fleetCell{Text: u.Title(), Path: agents}
	switch {
	case u.IsLeftover, slices.Equal(u.Packages, []string{u.Name}):
	case p.Agent != nil, p.query.Update != "", p.query.CVE != "":
		name.Note = strings.Join(u.Packages, ", ")
	default:
		name.Note = firstFew(u.Packages)
	}
	reboot := ""
	switch {
	case u.Reboots == u.Agents:
		reboot = onlyReboot
	case u.Reboots > 0:
		reboot = "Then reboot; already installed on " + count(u.Reboots, "agent", "agents") + "."
	case u.IsKernel:
		reboot = "Then reboot."
	}
	return []fleetCell{
		name,
		riskCell(&u.Risk),
		numberCell(u.Agents, agents),
		numberCell(u.CVEs, cves),
		{Text: u.System, Note: describeOrigin(u.Origin, u.IsLeftover)},
		fixCell(u.Fixed, u.KB, u.NeedsPro, reboot),
	}
}

func describeOrigin(origin string, isLeftover bool) string {
	switch {
	case isLeftover:
		return "Left over from " + origin
	case origin != "":
		return "From " + origin
	}
	return ""
}

func cveCells(p *fleetPage, c fleetapi.CVE) []fleetCell {
	agents := p.to(p.listOfAgents(), "cve", c.ID)
	return []fleetCell{
		{Text: c.ID, Path: agents, Class: "name"},
		ratingCell(c.Severity, c.Score, c.IsExploited),
		numberCell(c.Agents, agents),
		{Text: firstFew(c.Updates), Path: p.to("updates", "cve", c.ID)},
		{Text: c.Title},
	}
}

// listOfAgents names the list that says where findings are. For one agent, these are its packages.
func (p *fleetPage) listOfAgents() string {
	if p.Agent != nil {
		return "findings"
	}
	return "agents"
}

func exposureCells(p *fleetPage, e fleetapi.Exposure) []fleetCell {
	view := address("vulnerabilities", filled(p.Query, "cve", "update", "origin"), "status", string(p.query.Status))
	name := agentCell(e.Agent, view)
	if e.Risk == nil {
		return []fleetCell{
			name,
			{Text: "Not scanned", Class: "state off"},
			{}, {}, {}, {}, // no counts
			{Text: e.System, Note: sentence(e.NotScanned)},
		}
	}
	system := fleetCell{Text: e.System}
	if len(e.Versions) > 0 {
		system.Note = "Installed: " + firstFew(e.Versions)
	}
	return []fleetCell{
		name,
		riskCell(e.Risk),
		{Text: countOfCVEs(e)},
		numberCell(e.Critical, ""),
		numberCell(e.High, ""),
		uncoveredCount(e),
		system,
	}
}

// countOfCVEs returns an agent's number of CVEs, with a plus sign if the scan covers the agent only in part.
func countOfCVEs(e fleetapi.Exposure) string {
	if len(e.Notes) > 0 {
		return number(e.CVEs) + "+"
	}
	return number(e.CVEs)
}

func findingCells(p *fleetPage, f fleetapi.Finding) []fleetCell {
	status := fleetCell{Text: capitalise(string(f.Status))}
	if a := f.Acceptance; a != nil {
		status.Note = fmt.Sprintf("by %s until %s: %s", a.Author, exactTime(a.Expires), a.Reason)
	}
	reboot := ""
	if f.NeedsReboot {
		reboot = onlyReboot
	}
	return []fleetCell{
		{Text: f.CVE, Path: p.to(p.listOfAgents(), "cve", f.CVE), Class: "name"},
		ratingCell(f.Severity, f.Score, f.IsExploited),
		agentCell(f.Agent, "vulnerabilities"),
		{Text: f.Package, Note: f.Vendor},
		{Text: f.Version},
		fixCell(f.Fixed, f.KB, f.NeedsPro, reboot),
		status,
	}
}

const onlyReboot = "Installed; needs only a reboot."

func fixCell(version, kb string, needsPro bool, reboot string) fleetCell {
	if version == "" {
		return fleetCell{Text: "No fix yet", Class: "muted"}
	}
	c := fleetCell{Text: version, Note: reboot}
	if kb != "" {
		c.Text = "KB" + kb + " (" + version + ")"
	}
	if needsPro {
		c.Note = strings.TrimSpace("Needs Ubuntu Pro. " + reboot)
	}
	return c
}

// severityClasses give the severities the looks of the alerts' levels.
var severityClasses = map[string]string{"Critical": "level high", "High": "level medium"}

// ratingCell rates one CVE.
func ratingCell(severity string, score float32, isExploited bool) fleetCell {
	c := fleetCell{Text: cmp.Or(severity, "–"), Class: cmp.Or(severityClasses[severity], "level")}
	if score > 0 {
		c.Text += fmt.Sprintf(" %.1f", score)
	}
	if isExploited {
		c.Alarm = "Exploited"
	}
	return c
}

// riskCell rates several CVEs.
func riskCell(r *fleetapi.Risk) fleetCell {
	c := ratingCell(r.Severity, 0, false)
	c.Alarm = exploitedText(r)
	return c
}

func exploitedText(r *fleetapi.Risk) string {
	if r.Exploited == 0 {
		return ""
	}
	return number(r.Exploited) + " exploited"
}

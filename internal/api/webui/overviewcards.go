package webui

import (
	"cmp"
	"net/url"

	"testudo/internal/api/functions/posture"
	"testudo/internal/installation/agent"
)

// itemsPerCard is the number of hosts, updates or rows that a card names.
const itemsPerCard = 3

// figureCard is one of the overview's four figures.
type figureCard struct {
	link
	Tone   tone
	Value  string
	Detail string
	Chart  *trendChart // nil if the trend is unknown
	Items  []cardItem  // where to begin
	Lacks  []cardItem  // what the figure can't see
}

// cardItem is a line of a card. Its Path may be empty.
type cardItem struct {
	link
	Note string
}

// setValue shows n. If it may be too low, it gets a "+", and 0 becomes "None found". Only a complete 0 is
// good. Call it after setting Lacks.
func (c *figureCard) setValue(n int, t tone) {
	c.Value = number(n)
	c.Tone = t
	isComplete := len(c.Lacks) == 0
	if !isComplete {
		c.Value += "+"
	}
	switch {
	case n == 0 && isComplete:
		c.Tone = good
	case n == 0:
		c.Tone = off
		c.Value = "None found"
	}
}

func (c *figureCard) addLack(text, path string) {
	c.Lacks = append(c.Lacks, cardItem{link: link{text, path}})
}

func (c *figureCard) addLacks(texts []string) {
	for _, text := range texts {
		c.addLack(text, "")
	}
}

func (c *figureCard) setUnknown(reason string) {
	c.Tone = off
	c.Value = "Unknown"
	c.Detail = ""
	c.addLack(reason, "")
}

func alertsCard(o *openAlerts, daily *trendChart) figureCard {
	c := figureCard{link: link{"Open alerts", alertsPath}, Chart: daily, Items: o.others}
	c.addLacks(o.lacks)
	if o.isSearching {
		c.addLack("The search goes on. It is at "+number(o.percent)+"\u00a0%.", "")
	}
	c.setValue(o.alerts, warn)
	if o.hasRemarks { // nobody can mend a past outage, so it doesn't change the colour
		c.addLack("The inbox says what this figure may lack.", alertsPath)
	}
	if o.highRows > 0 {
		c.Tone = bad
	}
	c.Detail = "of level 7 and up"
	if o.rows > 0 {
		c.Detail = "in " + count(o.rows, "row", "rows") + " of the inbox"
	}
	return c
}

// cards returns the cards that the user may see. offersFeeds says that scanning is off, and the user can turn it on.
func (p postureAnswer) cards(offersFeeds bool) []figureCard {
	cves := figureCard{link: link{"Exploited CVEs", prefix + "vulnerabilities"}}
	checks := figureCard{link: link{"Failing checks", prefix + "fleet/checks"}}
	sight := figureCard{link: link{"Not fully watched", coveragePath}}
	if p.Summary == nil {
		cves.setUnknown(p.Failure)
		checks.setUnknown(p.Failure)
		sight.setUnknown(p.Failure)
		return []figureCard{cves, checks, sight}
	}
	cves.showExploited(&p.Exploited)
	if offersFeeds && !p.Exploited.IsDenied {
		cves.Lacks = nil // they name a file and commands
		cves.addLack("Scanning for vulnerabilities is off. Turn on the feeds.", settingsPath+"#"+feedsItem)
	}
	checks.showChecks(&p.Checks)
	sight.showSight(&p.Sight, p.Watched)
	return []figureCard{cves, checks, sight}
}

// show fills in what all figures have. It reports whether the value is known.
func (c *figureCard) show(f *posture.Figure, t tone) bool {
	c.addLacks(f.Gaps)
	c.setValue(f.Value, t)
	c.Chart = figureTrend(c.Name, f.Trend)
	if f.IsDenied {
		c.Path = ""
	}
	if f.Failure != "" {
		c.setUnknown(f.Failure)
	}
	return f.Failure == ""
}

func (c *figureCard) showExploited(e *posture.Exploited) {
	if e.Unscanned > 0 && e.Failure == "" {
		c.addLack(countHosts(e.Unscanned, "isn’t", "aren’t")+" scanned.", c.Path+"/agents")
	}
	if e.PartlyScanned > 0 {
		c.addLack(countHosts(e.PartlyScanned, "is", "are")+" partly scanned.", c.Path+"/agents")
	}
	if !c.show(&e.Figure, warn) {
		return
	}
	c.Detail = "in the hosts’ system packages"
	if e.Hosts > 0 {
		c.Detail = "on " + count(e.Hosts, "host", "hosts")
	}
	for _, u := range e.Updates[:min(len(e.Updates), itemsPerCard)] {
		path := address(c.Path+"/agents", url.Values{"status": {"all"}}, "update", u.Name)
		c.Items = append(c.Items, cardItem{link{u.Name, path}, count(u.Hosts, "host", "hosts")})
	}
}

func (c *figureCard) showChecks(checks *posture.Checks) {
	if checks.Unchecked > 0 && checks.Failure == "" {
		c.addLack(countHosts(checks.Unchecked, "has", "have")+" no policy scan.", coveragePath+"?lacks=policy-scans")
	}
	if !c.show(&checks.Figure, warn) {
		return
	}
	c.Detail = number(100*checks.Passed/(checks.Passed+checks.Value)) + "\u00a0% of all checks pass"
	for _, h := range checks.First[:min(len(checks.First), itemsPerCard)] {
		c.Items = append(c.Items, cardItem{link{h.Name, agentsPath + "/" + h.ID + "/policies"}, number(h.Count) + " failing"})
	}
}

func (c *figureCard) showSight(s *posture.Sight, watched int) {
	c.show(&s.Figure, warn)
	c.Detail = "of " + count(watched, "host", "hosts")
	switch {
	case watched == 0:
		c.Tone = off
		c.Path = agentsPath
		c.Items = []cardItem{{link: link{"Connect your first agent", helpPath("enrolment.md")}}}
	case s.Disconnected > s.Silent+s.Blind+s.Unknown:
		c.Path = agentsPath + "?state=disconnected"
	}
	for _, h := range s.First[:min(len(s.First), itemsPerCard)] {
		path := agentsPath + "/" + h.ID
		if h.ID == agent.Manager.String() {
			path = sourcesPath(h.Name)
		}
		c.Items = append(c.Items, cardItem{link{cmp.Or(h.Name, h.ID), path}, h.Reason})
	}
}

package config

import (
	"cmp"
	"slices"
	"strings"

	"testudo/internal/installation/ossecxml"
)

// Reports holds the <reports> sections (docs/reference/alerts.md#daily-reports). They are read only
// if the node runs MonitorService.
type Reports struct {
	List     []Report
	Mail     Mail      // the server and the sender; reports don't need <email_notification>
	Unusable []Problem // the errors in the sections that were skipped
}

// Report is a daily summary of the alerts that meet all of its conditions.
type Report struct {
	Title    string
	To       []string
	ShowLogs bool

	Level              int
	RuleIDs            []int
	Location           string // an OS_Match pattern
	Group, SrcIP, User string // substrings that the alert's corresponding field must contain

	// Related lists, for a field such as "srcip", the fields whose values are shown below
	// each of its entries.
	Related map[string][]string
}

var (
	reportOptions = strings.Fields("category email_to frequency group level location rule showlogs srcip title type user")
	reportFields  = strings.Fields("group level location rule srcip user")
)

func (d *daemonReader) reports(global *ossecxml.Element, sections []*ossecxml.Element, files alertFiles) {
	if len(sections) == 0 {
		return
	}
	all := &d.config.Reports
	options := &ossecxml.Element{Name: "global", Line: sections[0].Line, Children: global.Children}
	r := &destinationReader{daemonReader: d, section: options, consequence: "no reports are sent", unusable: &all.Unusable}
	all.Mail = Mail{
		Server: r.text("smtp_server"), From: r.text("email_from"), IDSName: r.text("email_idsname"), Helo: r.text("helo_server"),
		StrictChecking: true, MailSettings: d.config.mailSettings(),
	}
	r.checkMailServer(all.Mail.Server)
	if !mailAddress.MatchString(all.Mail.From) {
		r.reject("email_from", notAnAddress, all.Mail.From)
	}
	if !files.text {
		r.reject("alerts_log", needsText)
	}
	if r.failed {
		return
	}
	for _, section := range sections {
		d.reportSection(section)
	}
}

func (d *daemonReader) reportSection(section *ossecxml.Element) {
	all := &d.config.Reports
	isRelation := func(e *ossecxml.Element) bool {
		kind, _ := e.Attr("type")
		return kind == "relation"
	}
	plain := &ossecxml.Element{Name: section.Name, Line: section.Line, Children: slices.DeleteFunc(slices.Clone(section.Children), isRelation)}
	r := d.strictSection(plain, reportOptions, &all.Unusable)
	r.choice("type", "email")
	report := Report{
		Title: cmp.Or(r.text("title"), "OSSEC Report (unnamed)"), To: r.recipients(), ShowLogs: strings.EqualFold(r.text("showlogs"), "yes"),
		Level: r.number("level", 0, 0, 255), RuleIDs: r.ruleIDs("rule"), Location: r.text("location"),
		Group: cmp.Or(r.text("group"), r.text("category")), SrcIP: r.text("srcip"), User: r.text("user"), Related: map[string][]string{},
	}
	for _, option := range section.Children {
		switch field := strings.TrimSpace(option.Text); {
		case !isRelation(option):
		case !slices.Contains(reportFields, option.Name) || !slices.Contains(reportFields, field) && field != "filename":
			r.rejectAt(option.Line, option.Name, "a relation must be between two of %s", strings.Join(reportFields, ", "))
		default:
			report.Related[option.Name] = append(report.Related[option.Name], field)
		}
	}
	if len(report.Location) > maxPatternBytes {
		r.reject("location", "has more than %d bytes", maxPatternBytes)
	}
	if report.To == nil {
		r.reject("email_to", "there is no recipient")
	}
	if r.accept(len(all.List)) {
		all.List = append(all.List, report)
	}
}

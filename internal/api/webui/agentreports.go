package webui

import (
	"cmp"
	"net/http"
	"net/url"
	"strings"

	"testudo/internal/analysis/alerts/alertquery"
)

// reportKind is a list that an agent has sent.
type reportKind struct {
	dataSource
	One, Many string // nouns for its items
	target    string // the API's path; ID stands for the agent's ID
	sort      string
	Order     string // describes sort
	Columns   []column
	link      func(a agentItem, d dataItem) string // returns the URL of an item; may be nil
}

var reports = map[string]*reportKind{
	"packages": {inventory, "package", "packages", "/syscollector/ID/packages", "name", "sorted by name", []column{
		{"Package", "", "name", asText}, {"Version", "", "version", asText}, {"Architecture", "", "architecture", asText},
		{"Format", "", "format", asText}, {"Description", "text", "description", asText},
	}, nil},
	"ports": {inventory, "port", "ports", "/syscollector/ID/ports", "local.port", "sorted by number", []column{
		{"Port", "", "local.port", asText}, {"Protocol", "", "protocol", asText}, {"Address", "", "local.ip", asText}, {"State", "", "state", asText},
		{"Process", "", "process", asText}, {"PID", "n", "pid", asText}, {"Peer", "", "remote.ip", asPeer}, {"Reported", "n", "scan.time", asTime},
	}, nil},
	"policies": {policies, "policy", "policies", "/sca/ID", "name", "sorted by name. Open one to see its failed checks and their remedies", []column{
		{"Policy", "", "name", asText}, {"Failed", "n", "fail", asText}, {"Passed", "n", "pass", asText},
		{"Not applicable", "n", "invalid", asText}, {"Score in %", "n", "score", asText}, {"Checked", "n", "end_scan", asTime},
	}, agentItem.PolicyPath},
	"files": {integrity, "watched file", "watched files", "/syscheck/ID", "-date,mtime", "the latest changes first. Open one to see its alerts", []column{
		{"File or registry entry", "", "file", asEntry}, {"Last reported", "n", "date", asTime}, {"Modified", "n", "mtime", asTime},
		{"Size", "n", "size", asSize(1)}, {"Owner", "", "uname", asText}, {"SHA-256", "raw", "sha256", asText},
	}, func(a agentItem, d dataItem) string {
		return alertsPath + "?" + url.Values{"agent": {a.ID}, "level": {"0"}, "time": {"7d"}, "only": {"syscheck.path=" + d.Text("file")}}.Encode()
	}},
}

// PolicyPath returns the URL of the agent's checks of a policy.
func (a agentItem) PolicyPath(policy dataItem) string {
	return a.Path() + "/policies/" + url.PathEscape(policy.Text("policy_id"))
}

func asPeer(d dataItem, field string) cell {
	if port := d.Text("remote.port"); port != "" && port != "0" {
		return cell{Text: d.Text(field) + " port " + port, Path: valuePath(alertquery.IP, d.Text(field))}
	}
	return cell{}
}

func asEntry(d dataItem, field string) cell {
	if name := d.Text("value.name"); name != "" {
		return cell{Text: d.Text(field) + `\` + name}
	}
	return asText(d, field)
}

// reportPage is the data of agentreport.html.
type reportPage struct {
	agentView
	pager
	*reportKind
	Rows [][]cell
}

func (h *Handler) agentReport(r *request) (content, error) {
	name := r.PathValue("report")
	kind := reports[name]
	if kind == nil {
		return notFound(r)
	}
	a, err := h.findAgent(r)
	if err != nil {
		return content{}, err
	}
	p := &reportPage{
		agentView:  agentView{Agent: a, Tab: name, Heading: capitalise(kind.Many) + " of " + a.Name},
		pager:      newPager(r, "q"),
		reportKind: kind,
	}
	target := strings.Replace(kind.target, "ID", a.ID, 1) + "?" + pageQuery(&p.pager, kind.sort).Encode()
	var items []dataItem
	if items, p.Total, err = h.readData(r, &p.agentView, kind.dataSource, kind.Many, target); err != nil {
		return content{}, err
	}
	if last := p.overrun(); last != "" {
		return content{redirect: last}, nil
	}
	if p.Total == 0 && p.Text() == "" {
		p.Absent = cmp.Or(p.Absent, p.unreported(kind.dataSource, kind.Many))
	}
	for _, item := range items {
		row := make([]cell, len(kind.Columns))
		for i, c := range kind.Columns {
			row[i] = c.Cell(item)
		}
		if kind.link != nil {
			row[0].Path = kind.link(a, item)
		}
		p.Rows = append(p.Rows, row)
	}
	return content{template: "agentreport", title: p.Heading, data: p, still: true}, nil
}

// systemPart is one section of the view "System".
type systemPart struct {
	Title   string
	table   string // table of the inventory
	Columns []column
	Items   []dataItem
	Total   int
}

// systemPage is the data of agentsystem.html.
type systemPage struct {
	agentView
	OS, Hardware, Addresses systemPart
}

func (h *Handler) agentSystem(r *request) (content, error) {
	a, err := h.findAgent(r)
	if err != nil {
		return content{}, err
	}
	p := &systemPage{
		agentView: agentView{Agent: a, Tab: "system", Heading: "System of " + a.Name},
		OS: systemPart{Title: "Operating system", table: "os", Columns: []column{
			{"Name", "", "os.name", asText}, {"Version", "", "os.version", asText}, {"Kernel", "", "release", asText},
			{"Architecture", "", "architecture", asText}, {"Host name", "", "hostname", asText}, {"Reported", "", "scan.time", asTime},
		}},
		Hardware: systemPart{Title: "Hardware", table: "hardware", Columns: []column{
			{"Processor", "", "cpu.name", asText}, {"Cores", "", "cpu.cores", asText}, {"Memory", "", "ram.total", asSize(1024)},
			{"Free memory", "", "ram.free", asSize(1024)}, {"Serial number", "", "board_serial", asText}, {"Reported", "", "scan.time", asTime},
		}},
		Addresses: systemPart{Title: "Network addresses", table: "netaddr"},
	}
	for _, part := range []*systemPart{&p.OS, &p.Hardware, &p.Addresses} {
		if part.Items, part.Total, err = h.readData(r, &p.agentView, inventory, "system", "/syscollector/"+a.ID+"/"+part.table); err != nil {
			return content{}, err
		}
		if p.Absent != nil {
			break
		}
	}
	if p.OS.Total+p.Hardware.Total+p.Addresses.Total == 0 {
		p.Absent = cmp.Or(p.Absent, p.unreported(inventory, "facts about its system"))
	}
	return content{template: "agentsystem", title: p.Heading, data: p, still: true}, nil
}

// checksPage is the data of agentchecks.html.
type checksPage struct {
	agentView
	pager
	Policy  dataItem
	Results []option
	Checks  []dataItem
}

// Scanned returns the time of the policy's last scan.
func (p *checksPage) Scanned() cell { return asTime(p.Policy, "end_scan") }

// State returns the label of a check's result.
func (*checksPage) State(check dataItem) state {
	result := cmp.Or(check.Text("result"), "not applicable")
	return state{cmp.Or(map[string]tone{"failed": bad, "passed": good}[result], off), capitalise(result)}
}

func (h *Handler) agentChecks(r *request) (content, error) {
	a, err := h.findAgent(r)
	if err != nil {
		return content{}, err
	}
	p := &checksPage{agentView: agentView{Agent: a, Tab: "policies", Heading: "Policies of " + a.Name}, pager: newPager(r, "q", "result")}
	all, _, err := h.readData(r, &p.agentView, policies, "policies", "/sca/"+a.ID)
	if err != nil || p.Absent != nil {
		return content{template: "agentchecks", title: p.Heading, data: p, still: true}, err
	}
	id := r.PathValue("policy")
	for _, policy := range all {
		if policy.Text("policy_id") == id {
			p.Policy = policy
		}
	}
	if p.Policy == nil && p.IsStale {
		p.Absent = p.unreported(policies, "such policy")
		return content{template: "agentchecks", title: p.Heading, data: p, still: true}, nil
	}
	if p.Policy == nil {
		return content{}, &problem{http.StatusNotFound, a.Name + " has reported no such policy.", "The agent’s view Policies lists those that it has."}
	}
	result, query := cmp.Or(p.Query.Get("result"), "failed"), pageQuery(&p.pager, "id")
	p.Results = choose(result, option{Value: "failed", Name: "Failed"}, option{Value: "passed", Name: "Passed"},
		option{Value: "not applicable", Name: "Not applicable"}, option{Value: "any", Name: "Any"})
	if result != "any" {
		query.Set("result", result)
	}
	if p.Checks, p.Total, err = h.readData(r, &p.agentView, policies, "policies", "/sca/"+a.ID+"/checks/"+url.PathEscape(id)+"?"+query.Encode()); err != nil {
		return content{}, err
	}
	if last := p.overrun(); last != "" {
		return content{redirect: last}, nil
	}
	return content{template: "agentchecks", title: p.Heading, data: p, still: true}, nil
}

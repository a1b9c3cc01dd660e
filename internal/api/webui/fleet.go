package webui

import (
	"cmp"
	"net/url"
	"strconv"
	"strings"

	"testudo/internal/api/functions/fleetapi"
)

const fleetPath = prefix + "fleet"

// fleetTopic is a tab of the view Fleet: a list of counts, whose rows lead to a list of agents.
type fleetTopic struct {
	filters        []string
	counts, agents fleetList
}

var fleetTopics = map[string]*fleetTopic{
	"packages": {
		filters: []string{"package", "version"},
		counts: fleetList{
			One:     "package version",
			Many:    "package versions",
			Order:   "sorted by name",
			Search:  "Package",
			Columns: []fleetColumn{{"Package", ""}, {"Agents", "n"}, {"Version", ""}, {"Format", ""}},
			source:  sourceOf(fleetapi.Packages, packageCells),
		},
		agents: fleetList{
			One:   "installation",
			Many:  "installations",
			Order: "sorted by agent",
			Columns: []fleetColumn{
				{"Agent", ""}, {"Package", ""}, {"Version", ""}, {"Architecture", ""}, {"Format", ""}, {"Vendor", "text"},
			},
			source: sourceOf(fleetapi.PackageAgents, installationCells),
		},
	},
	"ports": {
		filters: []string{"port", "protocol", "process"},
		counts: fleetList{
			One:     "listener",
			Many:    "listeners",
			Order:   "sorted by port",
			Search:  "Port or process",
			Columns: []fleetColumn{{"Port", ""}, {"Agents", "n"}, {"Process", ""}, {"Not only on loopback", "n"}},
			source:  sourceOf(fleetapi.Ports, portCells),
		},
		agents: fleetList{
			One:     "socket",
			Many:    "sockets",
			Order:   "sorted by agent",
			Columns: []fleetColumn{{"Agent", ""}, {"Port", ""}, {"Address", ""}, {"Process", ""}},
			source:  sourceOf(fleetapi.PortAgents, socketCells),
		},
	},
	"systems": {
		filters: []string{"system"},
		counts: fleetList{
			One:     "system",
			Many:    "systems",
			Order:   "the commonest first",
			Search:  "System",
			Columns: []fleetColumn{{"System", ""}, {"Agents", "n"}},
			source:  sourceOf(fleetapi.Systems, systemCells),
		},
		agents: fleetList{
			One:     "agent",
			Many:    "agents",
			Order:   "sorted by ID",
			Columns: []fleetColumn{{"Agent", ""}, {"System", ""}, {"Version", ""}, {"Kernel", ""}, {"Architecture", ""}},
			source:  sourceOf(fleetapi.SystemAgents, hostCells),
		},
	},
	"checks": {
		filters: []string{"policy", "check"},
		counts: fleetList{
			One:     "failed check",
			Many:    "failed checks",
			Order:   "the commonest first",
			Search:  "Check or policy",
			Columns: []fleetColumn{{"Check", ""}, {"Fails on", "n"}, {"Passes on", "n"}},
			source:  sourceOf(fleetapi.Checks, checkCells),
		},
		agents: fleetList{
			One:     "failure",
			Many:    "failures",
			Order:   "sorted by agent. Open one to see the remedy",
			Columns: []fleetColumn{{"Agent", ""}, {"Check", "text"}},
			source:  sourceOf(fleetapi.CheckAgents, failureCells),
		},
	},
}

func (h *Handler) fleet(r *request) (content, error) {
	readable := readableTopics(r.who.Permissions)
	first := "packages"
	if len(readable) > 0 {
		first = readable[0]
	}
	name := cmp.Or(r.PathValue("topic"), first)
	topic := fleetTopics[name]
	if topic == nil {
		return notFound(r)
	}
	list := &topic.counts
	if strings.HasSuffix(r.URL.Path, "/agents") {
		list = &topic.agents
	}
	p := newFleetPage(r, fleetPath+"/"+name, list, topic.filters...)
	if err := p.readFleetFilters(); err != nil {
		return content{}, err
	}
	port, err := strconv.ParseUint(p.Text(), 10, 16)
	if name == "ports" && err == nil && port > 0 { // 22 must not find 2222
		p.query.Port = int(port)
		p.query.Match = ""
	}

	p.Heading = "Fleet"
	if subject := p.describeFilters(topic.filters); subject != "" {
		p.Heading = capitalise(subject)
		p.Up = &link{"All " + name, p.inGroup(p.root)}
	}
	for _, other := range readable {
		p.Tabs = append(p.Tabs, tab{link{capitalise(other), p.inGroup(fleetPath + "/" + other)}, other == name})
	}
	return h.showFleet(r, p)
}

func (p *fleetPage) readFleetFilters() (err error) {
	q := &p.query
	q.Package = p.Query.Get("package")
	q.Version = p.Query.Get("version")
	q.Protocol = p.Query.Get("protocol")
	q.Process = p.Query.Get("process")
	q.System = p.Query.Get("system")
	q.Policy = p.Query.Get("policy")
	if q.Port, err = p.positive("port"); err != nil {
		return err
	}
	q.Check, err = p.positive("check")
	return err
}

// describeFilters returns a text such as "package curl, version 8.1".
func (p *fleetPage) describeFilters(filters []string) string {
	var parts []string
	for _, filter := range filters {
		if p.Query.Has(filter) {
			parts = append(parts, filter+" "+p.Query.Get(filter))
		}
	}
	return strings.Join(parts, ", ")
}

func packageCells(p *fleetPage, row fleetapi.Package) []fleetCell {
	agents := p.to("agents", "package", row.Name, "version", row.Version)
	return []fleetCell{
		{Text: row.Name, Path: p.to("agents", "package", row.Name)},
		numberCell(row.Agents, agents),
		{Text: row.Version},
		{Text: row.Format},
	}
}

func installationCells(_ *fleetPage, row fleetapi.AgentPackage) []fleetCell {
	return []fleetCell{
		agentCell(row.Agent, "packages?q="+url.QueryEscape(row.Package)),
		{Text: row.Package}, {Text: row.Version}, {Text: row.Architecture}, {Text: row.Format}, {Text: row.Vendor},
	}
}

func portCells(p *fleetPage, row fleetapi.Port) []fleetCell {
	port := strconv.Itoa(row.Number)
	return []fleetCell{
		{Text: port + "/" + row.Protocol, Path: p.to("agents", "port", port, "protocol", row.Protocol)},
		numberCell(row.Agents, p.to("agents", "port", port, "protocol", row.Protocol, "process", row.Process)),
		{Text: row.Process}, numberCell(row.Exposed, ""),
	}
}

func socketCells(_ *fleetPage, row fleetapi.AgentPort) []fleetCell {
	return []fleetCell{
		agentCell(row.Agent, "ports"),
		{Text: strconv.Itoa(row.Number) + "/" + row.Protocol},
		{Text: row.Address},
		{Text: row.Process},
	}
}

func systemCells(p *fleetPage, row fleetapi.System) []fleetCell {
	return []fleetCell{{Text: row.Name, Path: p.to("agents", "system", row.Name)}, numberCell(row.Agents, "")}
}

func hostCells(_ *fleetPage, row fleetapi.AgentSystem) []fleetCell {
	return []fleetCell{
		agentCell(row.Agent, "system"),
		{Text: row.System},
		{Text: row.Version},
		{Text: row.Kernel},
		{Text: row.Architecture},
	}
}

func checkCells(p *fleetPage, row fleetapi.Check) []fleetCell {
	id := strconv.Itoa(row.ID)
	return []fleetCell{
		{Text: cmp.Or(row.Title, id), Path: p.to("agents", "policy", row.Policy, "check", id), Note: row.Policy + ", check " + id},
		numberCell(row.Failed, ""), numberCell(row.Passed, ""),
	}
}

func failureCells(_ *fleetPage, row fleetapi.AgentCheck) []fleetCell {
	view := "policies/" + url.PathEscape(row.Policy) + "?q=" + url.QueryEscape(row.Title)
	return []fleetCell{agentCell(row.Agent, view), {Text: row.Title}}
}

package webui

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"testudo/internal/agents/enrol/agentsetup"
)

const agentCreate = "agent:create"

var systemOptions = []option{
	{Value: "debian", Name: "Debian, Ubuntu"}, {Value: "rpm", Name: "RHEL, SUSE"}, {Value: "windows", Name: "Windows"}, {Value: "macos", Name: "macOS"},
}

// addAgentPage is the data of agentadd.html.
type addAgentPage struct {
	Query   url.Values
	Systems []tab
	Groups  []option

	Problem     string
	Notes       []string
	Commands    string
	Host        string // the host's own part, if the system has one
	Collect     string // the command that makes the group's agents send the host's logs
	HasPassword bool
	IsOpen      bool   // other machines can enrol without a password or certificate
	Placeholder string // stands in Commands for a password that the user may not read
}

func (r *request) mayAddAgents() bool { return r.who.Permissions.Allows(agentCreate, "*:*:*") }

func (h *Handler) addAgent(r *request) (content, error) {
	if !r.mayAddAgents() {
		return content{}, denied("the commands that add an agent", agentCreate)
	}
	p := &addAgentPage{Query: filled(r.URL.Query(), "system", "address", "group", "default", "name")}
	system := cmp.Or(p.Query.Get("system"), agentsetup.Systems[0])
	group := p.Query.Get("group")
	groups := h.groupNames(r)
	if !slices.Contains(agentsetup.Systems, system) {
		return content{}, badFilter("The system must be one of " + strings.Join(agentsetup.Systems, ", ") + ".")
	}
	for _, s := range systemOptions {
		p.Systems = append(p.Systems, tab{link{s.Name, address(r.URL.Path, p.Query, "system", s.Value)}, s.Value == system})
	}
	p.Groups = anyOf(group, slices.DeleteFunc(slices.Clone(groups), func(name string) bool { return name == "default" }))
	p.Groups[0].Name = "default"
	o := agentsetup.Options{
		Addresses: strings.Fields(strings.ReplaceAll(p.Query.Get("address"), ",", " ")), Groups: strings.Fields(group),
		Name: strings.TrimSpace(p.Query.Get("name")),
		// The API shows the password under the same conditions.
		HidePassword: !r.mayReadNode(h.cfg.Node) || !r.who.Permissions.Allows("cluster:update_config", "node:id:"+h.cfg.Node),
	}
	if p.Query.Has("default") && group != "" && group != "default" {
		o.Groups = slices.Insert(o.Groups, 0, "default") // first, so that the chosen group's settings win
	}
	p.IsOpen = h.cfg.Settings().IsEnrolmentExposed()
	setup, err := agentsetup.New(h.cfg.Settings(), o)
	if err == nil {
		p.Commands, err = setup.Commands(system)
	}
	if err == nil {
		p.Host, err = agentsetup.HostCommands(system)
	}
	p.Collect = "testudo groups collect " + cmp.Or(group, "default") // Options.Validate refuses a name that looks like a flag
	switch {
	case err != nil:
		p.Problem = sentence(err.Error())
	case group != "" && !slices.Contains(groups, group):
		p.Problem = "The group doesn’t exist, or you may not read it. Choose another."
	default:
		if setup.HasOwnAddress && h.hasOtherNodes(r) {
			setup.Notes = append(setup.Notes, agentsetup.FailoverNote+" in the form below")
		}
		for _, note := range setup.Notes {
			p.Notes = append(p.Notes, sentence(strings.ReplaceAll(note, "this machine", "the machine of "+h.cfg.Node)))
		}
		p.HasPassword = setup.Password != ""
		if p.HasPassword && o.HidePassword {
			p.Placeholder = agentsetup.Placeholder
		}
	}
	return content{template: "agentadd", title: "Add an agent", data: p, still: true}, nil
}

func (h *Handler) hasOtherNodes(r *request) bool {
	all, err := h.clusters.get(r.Context(), "", h.cfg.ClusterView.Cluster)
	return err == nil && len(all.Nodes) > 1
}

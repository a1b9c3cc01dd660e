package webui

import (
	"context"
	"net/http"

	"testudo/internal/api/webui/clusterview"
	"testudo/internal/cluster/exchange/health"
)

const (
	// maxTasks bounds the tasks on the view Nodes. Further tasks appear only on the nodes' own pages.
	maxTasks = 12
	// maxFilesBehind is the maximum number of out-of-date files that a node's page lists.
	maxFilesBehind = 20
)

// nodesData is the data of the template "nodes".
type nodesData struct {
	*cluster
	Verdict      verdict
	Tasks        []task
	MoreTasks    int
	Rows         []nodeRow
	Agents       *agentTotals // nil if the user may see no agent, or the master doesn't answer
	NodeDown     bool         // a node is down, so the Agents field may still count its agents as active
	Destinations []destinationRow
}

func (h *Handler) nodes(r *request) (content, error) {
	c, err := h.visibleCluster(r)
	if err != nil {
		return content{}, err
	}
	tasks := c.tasks()
	shown := min(len(tasks), maxTasks)
	data := nodesData{cluster: c, Verdict: c.verdict(tasks), Tasks: tasks[:shown], MoreTasks: len(tasks) - shown, Rows: c.rows()}
	if c.NoMaster == nil && !r.who.Stale && r.who.Permissions.AllowsAny(agentRead) {
		data.Agents = h.agentTotals(r)
	}
	if a := data.Agents; a != nil && a.Total > 0 && data.Verdict.Tone == good {
		data.Verdict.Text += " " + number(a.Active) + " of " + count(a.Total, "agent is", "agents are") + " active."
	}
	data.NodeDown = len(c.names(health.Gone)) > 0
	data.Destinations = destinationRows(true, c.Nodes...)
	return content{template: "nodes", title: data.Verdict.Short, data: data}, nil
}

// nodeData is the data of the template "node".
type nodeData struct {
	*cluster
	Node    nodeRow
	Verdict verdict
	Tasks   []task

	Behind     []clusterview.File
	MoreBehind bool
	Syncs      []syncRow

	Destinations []destinationRow

	LogOf     string // the node whose log is shown, or ""
	Log       []string
	LogFailed bool
}

// syncRow is a table row that describes one synchronisation with the master.
type syncRow struct {
	clusterview.Sync
	Took   string
	Result state
}

func (h *Handler) node(r *request) (content, error) {
	name := r.PathValue("name")
	if !r.mayReadNode(name) {
		return content{}, denied("this node", "cluster:read")
	}
	c, err := h.cluster(r)
	if err != nil {
		return content{}, err
	}
	n := c.Find(name)
	if n == nil {
		return content{}, &problem{http.StatusNotFound, h.cfg.Node + " knows no such node.", "Nodes lists those that it knows."}
	}
	data := nodeData{cluster: c, Node: c.row(n, 0), Tasks: c.nodeTasks(n), Syncs: syncRows(n.Syncs), Destinations: destinationRows(false, *n)}
	data.Verdict = c.nodeVerdict(data.Node, data.Tasks)
	if c.NoMaster != nil && (n.Master || n.Name == c.Here) {
		data.Tasks = append(c.noMasterTasks(), data.Tasks...)
	}
	for i := range data.Tasks { // drop the node names and links, which would only refer to this page
		t := &data.Tasks[i]
		t.Nodes = nil
		if t.Link != nil && t.Link.Path == nodePath(name) {
			t.Link = nil
		}
		if t.Title+"." == data.Verdict.Title {
			t.Title = "What to do"
		}
	}
	if n.State == health.Gone || !n.BehindSince.IsZero() {
		data.Behind, data.MoreBehind = h.filesBehind(r, name)
	}
	h.addLog(r, &data)
	return content{template: "node", title: name, data: data}, nil
}

func (c *cluster) nodeVerdict(n nodeRow, tasks []task) verdict {
	v := verdict{Tone: n.Status.Tone}
	switch {
	case n.State == health.Gone:
		v.Title = "is down."
		v.lostSince(n.Since)
		v.Text = "This page shows what the master knows about it."
	case n.State == health.Refused:
		v.Title, v.Lead, v.Time = "is refused by the master.", "It first tried to join", n.Since
	case n.State == health.Unknown && n.Master:
		v.Title, v.Text = "can’t be reached from "+c.Here+".", "It is the master."
	case n.State == health.Unknown:
		v.Title, v.Text = "may or may not work.", c.Here+" can’t reach the master, which knows."
	case c.NoMaster != nil:
		return c.noMasterVerdict()
	case c.isSilent(n.Node):
		v.Title = "is connected, but doesn’t answer."
	case v.Tone == bad:
		v.Title = "can’t do some of its work."
	case c.isBehind(n.Node):
		v.Title = "is " + behindText(n.Node) + " the master."
	case len(tasks) > 0:
		v.Title = "works, but needs attention."
	case n.Vitals == nil:
		v.Title, v.Text = "is connected.", "Little else is known about it here: only Testudo nodes report their state, through a Testudo master."
	default:
		v.Title = "works."
		if n.InStep {
			v.Text = "Its files are in sync with the master."
		}
	}
	v.Title = n.Name + " " + v.Title
	return v
}

func syncRows(syncs []clusterview.Sync) []syncRow {
	rows := make([]syncRow, len(syncs))
	for i, s := range syncs {
		row := syncRow{Sync: s, Took: "–", Result: state{off, "Under way"}}
		switch {
		case s.Started.IsZero():
			row.Result.Text = "None yet"
		case !s.Ended.Before(s.Started):
			row.Took, row.Result = duration(s.Ended.Sub(s.Started)), state{good, "Done"}
		}
		if s.Failing {
			row.Result = state{bad, "Fails"}
		}
		rows[i] = row
	}
	return rows
}

// filesBehind returns up to maxFilesBehind files that a node lacks. "more" reports whether
// it lacks other files too, including those that the user may not see.
func (h *Handler) filesBehind(r *request, node string) (list []clusterview.File, more bool) {
	files, err := h.files(r, clusterview.FileQuery{Prefixes: []string{""}, Behind: node}, false)
	if err != nil {
		return nil, false // omit the list; the node's tasks still show how many files it lacks
	}
	for _, f := range files.List {
		if len(list) < maxFilesBehind && r.mayKnowFile(f.Path) {
			list = append(list, f)
		}
	}
	return list, files.Truncated || len(list) < len(files.List)
}

// addLog adds the warnings from the node's log. If the node is down, it adds the master's
// warnings about that node instead.
func (h *Handler) addLog(r *request, data *nodeData) {
	about := ""
	switch master := data.Master(); {
	case data.Node.Vitals != nil:
		data.LogOf = data.Node.Name
	case data.Node.State == health.Gone && master != nil:
		data.LogOf, about = master.Name, data.Node.Name
	default:
		return
	}
	lines, err := h.logs.get(r.Context(), data.LogOf+"/"+about, func(ctx context.Context) ([]string, error) {
		return h.cfg.ClusterView.Log(ctx, data.LogOf, about)
	})
	data.Log, data.LogFailed = lines, err != nil
}

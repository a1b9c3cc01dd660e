package webui

import (
	"cmp"
	"slices"
	"strings"

	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/api/webui/clusterview"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
)

// fileKind describes one kind of ruleset file, and the permission needed to read such
// files.
type fileKind struct{ name, dir, action, resource string }

var fileKinds = []fileKind{
	{"Rules", layout.RulesDir + "/", "rules:read", "rule:file"},
	{"Decoders", layout.DecodersDir + "/", "decoders:read", "decoder:file"},
	{"List", layout.ListsDir + "/", "lists:read", "list:file"},
}

// kindOf returns the kind of a file, or nil if it isn't one of the operator's own rules,
// decoders or lists.
func kindOf(file string) *fileKind {
	if i := slices.IndexFunc(fileKinds, func(k fileKind) bool { return strings.HasPrefix(file, k.dir) }); i >= 0 {
		return &fileKinds[i]
	}
	return nil
}

// rulesData is the data of the template "rules".
type rulesData struct {
	Summary filesSummary
	Files   []fileRow
	Partial bool // the user lacks permission to see some of the files
	Nodes   []rulesetRow

	NewKinds   []newFileKind
	HasDeleted bool // the user comes from deleting a file
}

// HasSigma reports whether any node has Sigma rules, in use or left out.
func (d rulesData) HasSigma() bool {
	return slices.ContainsFunc(d.Nodes, func(n rulesetRow) bool { return n.Ruleset != nil && n.Ruleset.Sigma+n.Ruleset.SigmaLeftOut > 0 })
}

// rulesetRow tells which ruleset a node uses.
type rulesetRow struct {
	Node    string
	Status  state
	Ruleset *clusterview.Ruleset // nil if unknown
}

func (h *Handler) rules(r *request) (content, error) {
	c, err := h.cluster(r)
	if err != nil {
		return content{}, err
	}
	if c.NoMaster != nil {
		return content{}, errcode.New(errcode.NotConnected, nil)
	}
	var q clusterview.FileQuery
	mayReadAKind := false
	for _, kind := range fileKinds {
		q.Prefixes = append(q.Prefixes, kind.dir)
		mayReadAKind = mayReadAKind || r.who.Permissions.AllowsAll(kind.action, kind.resource)
	}
	files, err := h.files(r, q, c.Basic)
	if err != nil {
		return content{}, err
	}
	data := rulesData{NewKinds: r.creatableKinds(), HasDeleted: r.URL.Query().Has("deleted")}
	what := "Your rules, decoders and lists"
	for _, f := range files.List {
		switch kind := kindOf(f.Path); {
		case kind == nil || strings.HasSuffix(f.Path, ".cdb"):
		case !r.mayKnowFile(f.Path):
			what, data.Partial = "The files that you may see", true
		default:
			row := c.fileRow(f, strings.TrimPrefix(f.Path, kind.dir), files.Local)
			row.Kind = kind.name
			switch {
			case strings.HasSuffix(f.Path, ".ini"):
				row.Kind = "Tests"
			case ruleset.IsSilence(f.Path):
				row.Kind = "Silence"
			case strings.HasSuffix(f.Path, "/") || kind.dir == layout.RulesDir+"/" && ruleset.IsSigma(f.Path):
				row.Kind = "Sigma"
			}
			data.Files = append(data.Files, row)
		}
	}
	if len(data.Files) == 0 && !mayReadAKind {
		return content{}, denied("any rules, decoders or lists", "rules:read")
	}
	urgency := map[tone]int{bad: -2, warn: -1}
	slices.SortStableFunc(data.Files, func(a, b fileRow) int {
		return cmp.Or(urgency[a.Status.Tone]-urgency[b.Status.Tone], cmp.Compare(a.Name, b.Name))
	})
	data.Summary = c.summarise(what, data.Files, files)
	c.addRulesets(&data)
	return content{template: "rules", title: "Rules", data: data}, nil
}

// addRulesets adds a row for the ruleset of each node. If a node can't load its ruleset,
// the summary says so, unless it already reports a broken file.
func (c *cluster) addRulesets(data *rulesData) {
	var failing []string
	for i := range c.Nodes {
		n := &c.Nodes[i]
		row := rulesetRow{Node: n.Name, Status: state{off, "Unknown"}}
		if n.Vitals != nil {
			row.Ruleset, row.Status.Text = n.Vitals.Ruleset, "Another program analyses events"
		}
		switch set := row.Ruleset; {
		case set == nil:
		case set.Rules == 0:
			row.Status, failing = state{bad, "No ruleset"}, append(failing, n.Name)
		case set.Fault != nil:
			row.Status, failing = state{warn, "Uses its last good ruleset"}, append(failing, n.Name)
		default:
			row.Status = state{good, "Loaded without errors"}
		}
		data.Nodes = append(data.Nodes, row)
	}
	if s := &data.Summary; len(failing) > 0 && len(s.Broken) == 0 {
		s.Title, s.Text = "The ruleset can’t be loaded on "+nodeList(failing)+".", ""
		s.Link = &link{"See what " + failing[0] + " reports", nodePath(failing[0])}
	}
}

package webui

import (
	"context"
	"path"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/api/webui/clusterview"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/platform/sorted"
)

// This file holds the code that the views of groups and rules share to show the state of a
// file.

// fileRow is a synchronised file in a table.
type fileRow struct {
	clusterview.File
	Name    string
	Kind    string // such as "Rules" or "List"; empty for a file of a group
	Status  state
	Comment string
	Lacking []string // connected nodes that have lacked the file for too long
}

// files returns the state of files, regardless of the user's permissions.
func (h *Handler) files(r *request, q clusterview.FileQuery, basic bool) (clusterview.Files, error) {
	key := q.Behind + "\n" + strings.Join(q.Prefixes, "\n")
	return h.fileLists.get(r.Context(), key, func(ctx context.Context) (clusterview.Files, error) { return h.cfg.ClusterView.Files(ctx, q, basic) })
}

// mayKnowFile reports whether the user may see that a synchronised file exists.
func (r *request) mayKnowFile(file string) bool {
	if group, _ := splitGroupFile(file); group != "" {
		return r.mayReadGroup(group)
	}
	if ruleset.IsSilence(file) { // the row of a broken file quotes its lines
		return r.mayReadRules(file)
	}
	if kind := kindOf(file); kind != nil {
		return r.who.Permissions.Allows(kind.action, kind.resource+":"+path.Base(file))
	}
	return true // anyone may see files that every cluster has, such as client.keys
}

// fileRow describes the state of a file on the nodes. local is clusterview.Files.Local.
func (c *cluster) fileRow(f clusterview.File, name string, local bool) fileRow {
	row := fileRow{File: f, Name: name, Status: state{good, "In sync"}}
	var down []string
	for _, lag := range f.Behind {
		n, node := c.Find(lag.Node), lag.Node
		if n == nil {
			node = "another node"
		}
		switch {
		case n != nil && n.State == health.Gone:
			down = append(down, node)
		case lag.Reason == "" && time.Since(lag.Since) < health.SettleTime:
			row.Status = state{off, "On its way"}
		case !slices.Contains(row.Lacking, node):
			row.Lacking = append(row.Lacking, node)
			if n != nil && lag.Reason != "" {
				row.Comment = sentence(lag.Reason)
			}
		}
	}
	switch {
	case f.Fault != nil:
		row.Status, row.Comment = state{bad, "Not in use: has an error"}, ""
	case len(row.Lacking) > 0:
		row.Status = state{warn, "Out of sync on " + nodeList(row.Lacking)}
	case local:
		row.Status = state{off, "Unknown"}
	case len(down) > 0:
		row.Status = state{warn, "Out of sync on " + nodeList(down)}
		row.Comment = plural(len(down), "That node is down.", "Those nodes are down.")
	}
	if f.Changed.IsZero() && f.Fault == nil {
		row.Comment = strings.TrimSpace("Deleted on the master. " + row.Comment)
	}
	return row
}

// filesSummary is the data for the header of the groups and rules views: {{template "files"
// .}}.
type filesSummary struct {
	Title, Text string
	Link        *link
	Broken      []brokenFile
	Truncated   bool
}

// brokenFile is a file with an error, shown with the lines around it.
type brokenFile struct {
	clusterview.File
	Title string
	Shown bool // Excerpt includes the faulty line
}

// summarise returns the most important message about the rows. what is their plural noun,
// with a capital letter.
func (c *cluster) summarise(what string, rows []fileRow, files clusterview.Files) filesSummary {
	s := filesSummary{Truncated: files.Truncated}
	var lacking []string
	var behind, moving int
	for _, row := range rows {
		if f := row.Fault; f != nil {
			shown := slices.ContainsFunc(row.Excerpt, func(l clusterview.Line) bool { return l.Number == f.Line })
			s.Broken = append(s.Broken, brokenFile{row.File, faultTitle(f), shown})
		}
		files := 1
		for _, lag := range row.Behind {
			files = max(files, lag.Files)
		}
		if len(row.Lacking) > 0 {
			behind += files
			lacking = append(lacking, row.Lacking...)
		} else if row.Status.Tone == off {
			moving += files
		}
	}
	lacking = slices.Compact(sorted.Strings(slices.Values(lacking)))
	switch {
	case len(s.Broken) > 0:
		s.Title = s.Broken[0].Title + "."
		if len(s.Broken) > 1 {
			s.Title = capitalise(spelled(len(s.Broken))) + " files have errors."
		}
		s.Text = faultEffect(s.Broken[0].Fault) + " Correct the file on " + c.MasterName() + "; the workers then get it automatically."
	case behind > 0:
		s.Title = capitalise(spelled(behind)) + plural(behind, " file is", " files are") + " out of date on " + nodeList(lacking) + "."
		s.Text = "Until the transfer works, the old version is in use there."
		if c.Find(lacking[0]) != nil {
			s.Link = &link{"See what is known about " + lacking[0], nodePath(lacking[0])}
		}
	case files.Local:
		s.Title = what + " on " + c.Here + "."
		s.Text = "The master doesn’t tell which nodes have which files, so these are the copies on " + c.Here + "."
	case moving > 0:
		s.Title = capitalise(spelled(moving)) + plural(moving, " file is on its", " files are on their") + " way to the workers."
	case files.Truncated:
		s.Title = "The listed files are the same on all connected nodes."
	case len(c.names(health.Well)) < len(c.Nodes) || c.Partial:
		s.Title = what + " are the same on all connected nodes."
	default:
		s.Title = what + " are the same on all nodes."
	}
	return s
}

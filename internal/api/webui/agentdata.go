package webui

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"testudo/internal/installation/errcode"
)

// This file holds the code that the views of an agent's reports share.

// Tabs returns the views of an agent. current is the last part of a view's path.
func (a agentItem) Tabs(current string) (tabs []tab) {
	tabs = append(tabs, tab{link{"Summary", a.Path()}, current == ""})
	tabs = append(tabs, tab{link{"Timeline", a.entity().path}, current == "timeline"})
	for _, name := range a.reports {
		tabs = append(tabs, tab{link{capitalise(name), a.Path() + "/" + name}, name == current})
	}
	return tabs
}

// agentView is the part that all of an agent's reports have: {{template "agent-head" .}}.
type agentView struct {
	Agent        agentItem
	Tab, Heading string
	Absent       *problem  // why there is nothing to show
	IsStale      bool      // the data may be incomplete or outdated
	AsOf         time.Time // when stale data was last current; zero if that is unknown
	IsUndated    bool      // the node doesn't know the data's age, as with Wazuh's nodes
}

// dataSource is a module of the agent, whose reports the API serves.
type dataSource struct {
	action string // the permission that the API requires
	advice string // how to make an agent send the reports
}

var (
	inventory = dataSource{"syscollector:read", "An agent sends this shortly after it starts, if <wodle name=\"syscollector\"> is enabled and collects it."}
	policies  = dataSource{"sca:read", "An agent checks policies if <sca> is enabled and it has a policy for its system."}
	integrity = dataSource{"syscheck:read", "An agent lists its files after its first scan, if <syscheck> is enabled and names directories."}
)

// unreported says that the agent has sent no data. what is a plural noun, such as "packages".
func (v *agentView) unreported(s dataSource, what string) *problem {
	if v.IsStale {
		return &problem{http.StatusOK, "This node has no " + what + " of " + v.Agent.Name + " yet.",
			"That doesn’t mean that the agent has none."}
	}
	if v.Agent.Status == "never_connected" {
		s.advice = "It has never connected."
	}
	return &problem{http.StatusOK, v.Agent.Name + " has reported no " + what + ".", s.advice}
}

// readData returns the items of an API operation about the agent, and their number on all pages.
// If the user lacks the permission, it sets v.Absent instead.
func (h *Handler) readData(r *request, v *agentView, s dataSource, what, target string) ([]dataItem, int, error) {
	var found affected[dataItem]
	err := h.get(r, target, &found)
	failed := found.Data.Failed
	if len(failed) == 1 && errcode.Code(failed[0].Error.Code) == errcode.DataStale {
		v.IsStale = true
		v.AsOf = found.Data.AsOf[v.Agent.ID]
		failed = nil
	}
	if err == nil && len(failed) > 0 {
		if errcode.Code(failed[0].Error.Code) != errcode.PermissionDenied {
			return nil, 0, &problem{http.StatusServiceUnavailable, "The " + what + " of " + v.Agent.Name + " can’t be read.",
				sentence(failed[0].Error.Message)}
		}
		err = errcode.New(errcode.PermissionDenied, nil)
	}
	canHaveMoved := v.Agent.ID != "000" && v.Agent.Status != "never_connected"
	v.IsUndated = canHaveMoved && len(found.Data.AsOf) == 0 && !errcode.Has(err, errcode.PermissionDenied)
	switch f, _ := errcode.As(err); {
	case errcode.Has(err, errcode.PermissionDenied):
		v.Absent, err = denied("the "+what+" of this agent", s.action), nil
	case errcode.Has(err, errcode.DatabaseRead) && f.Class == errcode.ClassBadRequest: // the agent has no database yet
		err = nil
	}
	return found.Data.Items, found.Data.Total, err
}

// pageQuery returns the API's parameters for the page of a list that p selects.
func pageQuery(p *pager, sort string) url.Values {
	query := url.Values{"limit": {strconv.Itoa(perPage)}, "offset": {strconv.Itoa(p.offset())}, "sort": {sort}}
	// The API refuses some characters, and a leading "-" would invert the search. "_" matches any.
	text := strings.NewReplacer(";", "_", "|", "_", "&", "_", "^", "_", "*", "_", ">", "_").Replace(p.Text())
	if rest, negates := strings.CutPrefix(text, "-"); negates {
		text = "_" + rest
	}
	if text != "" {
		query.Set("search", text)
	}
	return query
}

// dataItem is an item of an agent's report. Agents choose the values, so any may be missing or
// have an unexpected type.
type dataItem map[string]json.RawMessage

// Text returns a field such as "name" or "local.port", or "".
func (d dataItem) Text(field string) string {
	if outer, inner, ok := strings.Cut(field, "."); ok && d[field] == nil {
		var nested dataItem
		_ = json.Unmarshal(d[outer], &nested) // a missing object has no fields
		return nested.Text(inner)
	}
	var text string
	if json.Unmarshal(d[field], &text) != nil {
		return string(d[field])
	}
	return strings.TrimSpace(text) // agents send " " for an unknown value
}

// cell is a value in a table or among facts: {{template "cell" .}}.
type cell struct {
	Text, Path string
	Time       time.Time // replaces Text unless it is zero
}

// format converts a field of an item.
type format func(d dataItem, field string) cell

func asText(d dataItem, field string) cell { return cell{Text: d.Text(field)} }

func asTime(d dataItem, field string) cell {
	if t, err := time.Parse(time.RFC3339, d.Text(field)); err == nil {
		return cell{Time: t}
	}
	return asText(d, field)
}

// asSize returns the format of a size that is counted in units of the given bytes.
func asSize(unit int64) format {
	return func(d dataItem, field string) cell {
		if n, err := strconv.ParseInt(d.Text(field), 10, 50); err == nil && n >= 0 {
			return cell{Text: size(n * unit)}
		}
		return asText(d, field)
	}
}

// column is a field of an agent's report, with its label.
type column struct {
	Title, Class string
	field        string
	format       format
}

// Cell returns the column's value in an item.
func (c column) Cell(d dataItem) cell {
	value := c.format(d, c.field)
	value.Text = cmp.Or(value.Text, "–")
	return value
}

package webui

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"

	"testudo/internal/analysis/input/source"
)

// sourcesPath returns the URL of the sources that match a text.
func sourcesPath(text string) string { return prefix + "sources?q=" + url.QueryEscape(text) }

// sourcesPage is the data of sources.html.
type sourcesPage struct {
	pager
	List      source.List
	MayAccept bool
}

var sourceStates = map[source.State]state{
	source.Silent:        {bad, "Silent"},
	source.NotUnderstood: {warn, "Not understood"},
	source.Accepted:      {off, "Accepted"},
	source.Steady:        {good, "Steady"},
	source.Unwatched:     {off, "New or irregular"},
}

// StateOf returns the label of a source's state.
func (*sourcesPage) StateOf(item source.Item) state { return sourceStates[item.State] }

// HostPath returns the URL of the view of a source's agent or device, or "".
func (*sourcesPage) HostPath(item source.Item) string {
	switch {
	case item.HasAgent():
		return agentPath(item.Agent())
	case item.Kind == source.Device:
		return namesakesPath(item.Name)
	}
	return ""
}

// SharedLog returns the path under which other hosts may have the same unknown lines, or "".
func (*sourcesPage) SharedLog(item source.Item) string {
	fold, _ := item.Fold()
	if item.State != source.NotUnderstood {
		return ""
	}
	return fold.Log
}

func (h *Handler) sources(r *request) (content, error) {
	if !r.who.Permissions.AllowsAny(agentRead) {
		return content{}, denied("sources", agentRead)
	}
	p := &sourcesPage{pager: newPager(r, "q"), MayAccept: r.who.Permissions.AllowsAll("cluster:update_config", "node:id")}
	query := url.Values{"limit": {strconv.Itoa(perPage)}, "offset": {strconv.Itoa(p.offset())}}
	var answer struct{ Data source.List }
	if err := h.get(r, address("/sources", query, "match", p.Text()), &answer); err != nil {
		return content{}, err
	}
	p.List = answer.Data
	p.Total = answer.Data.Total
	return content{template: "sources", title: "Sources", data: p, still: true, redirect: p.overrun()}, nil
}

func (h *Handler) acceptSource(r *request) (content, error) {
	id := cmp.Or(r.PostForm.Get("log"), r.PathValue("id"))
	query := url.Values{"source": {id}, "undo": {strconv.FormatBool(r.PostForm.Has("undo"))}}
	var answer affected[json.RawMessage]
	if err := h.do(r, http.MethodPut, "/sources/accept?"+query.Encode(), nil, &answer); err != nil {
		return content{}, err
	}
	if failed := answer.Data.Failed; len(failed) > 0 {
		return content{}, &problem{http.StatusNotFound, "Nothing was changed.", sentence(failed[0].Error.Message)}
	}
	return content{redirect: sourcesPath(id)}, nil
}

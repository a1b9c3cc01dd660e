package webui

import (
	"bytes"
	"embed"
	"html/template"
	"io/fs"
	"net/http"
	"path"
	"strconv"
	"strings"
	"sync"
	"time"
)

//go:embed templates static
var files embed.FS

// templates returns the template of each view by name. The templates are parsed lazily, at
// the first request, so they cost nothing on a node whose page is never opened.
var templates = sync.OnceValue(func() map[string]*template.Template {
	parts := must(template.New("").Funcs(templateFunctions).ParseFS(files, "templates/parts/*.html"))
	all := make(map[string]*template.Template)
	for _, file := range must(fs.Glob(files, "templates/*.html")) {
		all[strings.TrimSuffix(path.Base(file), ".html")] = must(must(parts.Clone()).ParseFS(files, file))
	}
	return all
})

// frame is the data passed to the layout template and to each "main" template.
type frame struct {
	Data any    // the view's own data
	CSRF string // every form that posts needs it: {{template "csrf" $}}

	Title, View, Section, Path   string
	Still                        bool
	Now                          string
	User, Node, Cluster, Version string
	Navigation                   []menuItem
	Badge                        *state // the cluster's state, if it needs attention

	request *request
}

// state is a status label, shown with a colour and a shape. {{template "state" .}} renders
// it.
type state struct {
	Tone tone
	Text string
}

// tone is the CSS class that gives a state, task or verdict its colour and shape.
type tone string

const (
	good tone = "good" // healthy
	warn tone = "warn" // needs attention
	bad  tone = "bad"  // broken
	off  tone = "off"  // unknown, or doesn't apply
)

func (h *Handler) render(w http.ResponseWriter, r *request, v view, status int, c content) {
	h.execute(w, status, c.template, "layout", h.frame(r, v, c))
}

func (h *Handler) frame(r *request, v view, c content) frame {
	var badge *state
	if c.template != "overview" && c.template != "nodes" { // they show the state themselves
		badge = h.badge(r)
	}
	return frame{
		Data: c.data, CSRF: r.session.CSRF,
		Title: strings.TrimSuffix(c.title, "."), View: c.template, Section: v.section, Path: r.URL.Path, Still: c.still,
		Now:  time.Now().UTC().Format(time.RFC3339),
		User: r.who.User, Node: h.cfg.Node, Cluster: h.cfg.Cluster, Version: h.cfg.Version,
		Navigation: r.navigation(), Badge: badge, request: r,
	}
}

// execute renders the named template from a view's file and writes it as the response. It
// renders into a buffer first, so that a failure doesn't send half a page.
func (h *Handler) execute(w http.ResponseWriter, status int, file, name string, data any) {
	var page bytes.Buffer
	if err := templates()[file].ExecuteTemplate(&page, name, data); err != nil {
		h.logFailure(err)
		http.Error(w, "This page can't be shown. The node's log has the reason.", http.StatusInternalServerError)
		return
	}
	writeHTML(w, status, page.Bytes())
}

func writeHTML(w http.ResponseWriter, status int, page []byte) {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Content-Length", strconv.Itoa(len(page)))
	w.WriteHeader(status)
	_, _ = w.Write(page) //nolint:gosec,nolintlint // the templates have escaped it; the write fails only if the browser has gone away
}

// Package apidocs serves the HTTP API's OpenAPI document, and an HTML reference that is
// generated from it. The reference loads nothing from other hosts and is readable without
// its script.
package apidocs

import (
	"bytes"
	"embed"
	"html/template"
	"net/http"
	"strings"
	"sync"

	"testudo/api"
)

//go:embed assets
var assets embed.FS

// policy is the Content-Security-Policy of the API reference pages. It allows only their
// own style sheet and script, and requests to this node.
const policy = "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; img-src data:; " +
	"form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

// Handler returns the handler for /ui and the paths below it, /openapi.yaml and
// /openapi.json. It needs no credentials. The first request parses the contract.
func Handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /openapi.yaml", func(w http.ResponseWriter, _ *http.Request) {
		send(w, http.StatusOK, "application/yaml", api.OpenAPI)
	})
	mux.Handle("GET /openapi.json", withSite(func(s *site, w http.ResponseWriter, _ *http.Request) {
		send(w, http.StatusOK, "application/json", s.json)
	}))
	mux.Handle("GET /ui", withSite((*site).serveIndex))
	mux.Handle("GET /ui/{$}", withSite((*site).serveIndex))
	mux.Handle("GET /ui/{operation}", withSite((*site).serveOperation))
	for _, name := range []string{"ui.css", "ui.js"} {
		mux.HandleFunc("GET /ui/"+name, func(w http.ResponseWriter, r *http.Request) {
			http.ServeFileFS(w, r, assets, "assets/"+name)
		})
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", policy)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cache-Control", "no-cache")
		mux.ServeHTTP(w, r)
	})
}

// site holds everything that is derived from the contract.
type site struct {
	json      string
	reference *reference
	pages     *template.Template
}

var loadSite = sync.OnceValues(func() (*site, error) {
	doc, err := parseDocument(api.OpenAPI)
	if err != nil {
		return nil, err
	}
	encoded, err := doc.appendJSON(nil)
	if err != nil {
		return nil, err
	}
	pages, err := template.New("").Funcs(template.FuncMap{"prose": prose}).ParseFS(assets, "assets/*.html")
	return &site{json: string(encoded) + "\n", reference: newReference(doc), pages: pages}, err
})

func withSite(serve func(*site, http.ResponseWriter, *http.Request)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s, err := loadSite()
		if err != nil {
			http.Error(w, "Can't read the embedded contract: "+err.Error(), http.StatusInternalServerError)
			return
		}
		serve(s, w, r)
	})
}

// view is the data of a page.
type view struct {
	*reference
	Title     string
	Search    string
	Found     []section  // search results, shown on the index page
	Operation *operation // set only on an operation's page
	Origin    string     // the scheme and host that the browser used
}

// maxSearch is the length at which a search text is cut, in bytes.
const maxSearch = 200

func (s *site) serveIndex(w http.ResponseWriter, r *http.Request) {
	search := strings.TrimSpace(r.URL.Query().Get("q"))
	search = strings.ToValidUTF8(search[:min(len(search), maxSearch)], "")
	s.render(w, http.StatusOK, "index.html", view{Title: "Reference", Search: search, Found: s.reference.search(search)})
}

func (s *site) serveOperation(w http.ResponseWriter, r *http.Request) {
	op := s.reference.byID[r.PathValue("operation")]
	if op == nil {
		s.render(w, http.StatusNotFound, "missing.html", view{Title: "No such operation"})
		return
	}
	origin := "https://" + r.Host
	if r.TLS == nil {
		origin = "http://" + r.Host
	}
	s.render(w, http.StatusOK, "operation.html", view{Title: op.Summary, Operation: op, Origin: origin})
}

func (s *site) render(w http.ResponseWriter, status int, page string, v view) {
	v.reference = s.reference
	var out bytes.Buffer
	if err := s.pages.ExecuteTemplate(&out, page, v); err != nil {
		http.Error(w, "Can't render the reference: "+err.Error(), http.StatusInternalServerError)
		return
	}
	send(w, status, "text/html", out.String())
}

func send(w http.ResponseWriter, status int, contentType, body string) {
	w.Header().Set("Content-Type", contentType+"; charset=utf-8")
	w.WriteHeader(status)
	// Write in small pieces, so that a slow client doesn't keep a full copy of the body in
	// memory.
	for piece := make([]byte, 16<<10); body != ""; {
		n := copy(piece, body)
		if _, err := w.Write(piece[:n]); err != nil {
			return // the client has gone
		}
		body = body[n:]
	}
}

// prose converts a description to HTML. The only Markdown that it supports is `code`.
func prose(text string) template.HTML {
	var out strings.Builder
	for i, part := range strings.Split(text, "`") {
		part = template.HTMLEscapeString(part)
		if i%2 == 1 {
			part = "<code>" + part + "</code>"
		}
		out.WriteString(part)
	}
	return template.HTML(out.String()) //nolint:gosec // every part is escaped above
}

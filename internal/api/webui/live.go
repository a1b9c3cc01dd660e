package webui

import (
	"bytes"
	"context"
	"net/http"
	"sync"
	"time"
)

const (
	// updateInterval is the time between two updates of an open page. The script has the
	// same value.
	updateInterval = 5 * time.Second
	// updateHeader is the HTTP header that the web UI's script sets on its requests to
	// refresh an open page.
	updateHeader = "Testudo-Update"
)

// Request limits per updateInterval. An open page sends one update per interval, and holds
// no connection or goroutine in between. So the first two limits bound the number of open
// pages.
const (
	maxUpdates        = 1000
	maxUpdatesPerUser = 400
	maxVisitsPerUser  = 250 // limits requests that aren't live updates
)

var (
	errTooManyPages = &problem{http.StatusTooManyRequests, "Too many pages are open on this node, so this one updates less often.",
		"Close some pages, or use another node."}
	errTooManyVisits = &problem{http.StatusTooManyRequests, "You have opened too many pages in a short time.", "Try again in a few seconds."}
)

// isUpdate reports whether the script sent r. The script uses only the parts marked
// data-live, so a view may omit the data for the other parts.
func (r *request) isUpdate() bool {
	return r.Method == http.MethodGet && r.Header.Get(updateHeader) != ""
}

// serveSharedUpdate answers all open pages that have the same URL and permissions with the
// same HTML, because rendering a long table costs more than finding its rows. That HTML has
// neither a user's name nor a CSRF token.
func (h *Handler) serveSharedUpdate(w http.ResponseWriter, r *request, v view) {
	page, err := h.updates.get(r.Context(), r.permissionsKey()+r.URL.RequestURI(), func(ctx context.Context) ([]byte, error) {
		first := &request{Request: r.WithContext(ctx), who: r.who}
		c, err := v.serve(first)
		if err != nil {
			return nil, err
		}
		anonymous := h.frame(first, v, c)
		anonymous.User = ""
		var page bytes.Buffer
		err = templates()[c.template].ExecuteTemplate(&page, "layout", anonymous)
		return page.Bytes(), err
	})
	if err != nil {
		h.showProblem(w, r, v, err)
		return
	}
	writeHTML(w, http.StatusOK, page)
}

// requestLimit bounds the requests of logged-in users, which don't count against the API's
// requests per minute. The zero value is ready to use.
type requestLimit struct {
	mu      sync.Mutex
	began   time.Time // start of the current interval
	updates int
	byUser  map[requestKind]int
}

type requestKind struct {
	user   string
	update bool
}

// admit counts a page visit or a live update. It returns an error if the request exceeds a
// rate limit.
func (l *requestLimit) admit(user string, update bool) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if now := time.Now(); now.Sub(l.began) >= updateInterval {
		l.began, l.updates, l.byUser = now, 0, map[requestKind]int{}
	}
	kind := requestKind{user, update}
	switch {
	case !update && l.byUser[kind] == maxVisitsPerUser:
		return errTooManyVisits
	case update && (l.byUser[kind] == maxUpdatesPerUser || l.updates == maxUpdates):
		return errTooManyPages
	case update:
		l.updates++
	}
	l.byUser[kind]++
	return nil
}

package webui

import (
	"errors"
	"io/fs"
	"net/http"
	"path"
	"strings"

	"testudo/internal/api/webui/manual"
	"testudo/internal/platform/lazyregexp"
)

// helpTopics has the part of the manual that explains a view, by the name of the view's template
// or else by its section.
var helpTopics = map[string]string{
	"Overview":        helpPath("page.md#see-whether-you-are-safe"),
	"Alerts":          helpPath("page.md#work-through-the-inbox"),
	"Vulnerabilities": helpPath("vulnerabilities.md"),
	"Agents":          helpPath("agents.md"),
	"Fleet":           helpPath("fleet.md"),
	"Groups":          helpPath("agents.md#put-agents-into-groups"),
	"Sources":         helpPath("get-logs-in.md#watch-your-sources"),
	"Coverage":        helpPath("coverage.md"),
	"Blocks":          helpPath("active-response.md"),
	"Rules":           helpPath("writing-rules.md"),
	"Nodes":           helpPath("page.md#check-the-nodes"),
	"Settings":        helpPath("page.md#change-the-settings"),
	"Report":          helpPath("reference/page.md#the-report"),

	"accept":      helpPath("vulnerabilities.md#accept-a-finding"),
	"acceptances": helpPath("vulnerabilities.md#accept-a-finding"),
	"agentadd":    helpPath("enrolment.md"),
	"editor":      helpPath("page.md#edit-a-file"),
	"ownpassword": helpPath("users.md#change-your-password"),
	"rulesearch":  helpPath("page.md#read-and-try-rules"),
	"silence":     helpPath("page.md#silence-an-alert"),
	"silences":    helpPath("page.md#silence-an-alert"),
	"agentremove": helpPath("agents.md#remove-agents"),
	"upgrades":    helpPath("agents.md#upgrade-agents"),
	"users":       helpPath("users.md"),
	"user":        helpPath("users.md"),
	"usernew":     helpPath("users.md#add-a-user"),
	"roles":       helpPath("users.md#limit-a-user-to-one-group"),
	"rolenew":     helpPath("users.md#limit-a-user-to-one-group"),
	"senders":     helpPath("get-logs-in.md#send-logs-over-http"),
	"sendertoken": helpPath("shippers.md"),
	"trial":       helpPath("writing-rules.md#try-a-log-line"),
}

// Help returns the URL of the part of the manual that explains the view, or else of the table of contents.
func (f frame) Help() string {
	for _, key := range []string{f.View, f.Section} {
		if topic, ok := helpTopics[key]; ok {
			return topic
		}
	}
	return helpPath("")
}

// helpIndex is the data of the table of contents, and of a search.
type helpIndex struct {
	Query    string
	Hits     []manual.Hit
	Total    int
	Chapters []manual.Chapter
}

func (h *Handler) helpContents(r *request) (content, error) {
	index := helpIndex{Query: strings.TrimSpace(r.FormValue("q")), Chapters: h.manual.Contents()}
	index.Hits, index.Total = h.manual.Search(index.Query)
	return content{template: "help", title: "Help", data: index, still: true}, nil
}

var errNoHelp = &problem{http.StatusNotFound, "The manual has no such page.", "Open Help for its table of contents and its search."}

// help serves a page or a picture of the manual.
func (h *Handler) help(r *request) (content, error) {
	name := r.PathValue("file")
	if path.Ext(name) == ".png" {
		return h.helpPicture(name)
	}
	page, err := h.manual.Page(name)
	if errors.Is(err, fs.ErrNotExist) {
		return content{}, errNoHelp
	}
	if err != nil {
		return content{}, err
	}
	return content{template: "helppage", title: page.Title.Text, data: page, still: true}, nil
}

func (h *Handler) helpPicture(name string) (content, error) {
	picture, err := h.manual.Picture(name)
	if err != nil {
		return content{}, errNoHelp
	}
	return content{download: func(w http.ResponseWriter) error {
		w.Header().Set("Content-Type", "image/png")
		_, _ = w.Write(picture) // it fails only if the browser has gone away
		return nil
	}}, nil
}

// citedPage matches the path of a page of the manual in a message, but not the end of a longer path.
var citedPage = lazyregexp.New(`(^|[ (])docs/((?:reference/)?[a-z-]+\.md(?:#[\w-]+)?)`)

// linkHelp turns the pages of the manual that an escaped message cites into links.
func linkHelp(escaped string) string {
	return citedPage.ReplaceAllString(escaped, `$1<a href="`+helpPath("")+`$2">docs/$2</a>`)
}

package webui

import (
	"bufio"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/platform/safecsv"
	"testudo/internal/platform/terminal"
)

const (
	exportPath = alertsPath + "/export"

	exportRows = 5000 // an export holds this many alerts in memory at a time
	maxGaps    = 100  // that an export lists
)

// exportFormat writes a file of alerts. Write errors stay in the bufio.Writer.
type exportFormat struct {
	contentType, head string
	alert             func(*bufio.Writer, *alertsearch.Row)
	warning           func(*bufio.Writer, string)
}

var exportFormats = map[string]exportFormat{
	"csv": {
		// Excel reads a file as UTF-8 only if it begins with a byte order mark.
		csvType, "\ufefftime,level,rule,agent_id,node," + strings.Join(csvFields, ",") + ",json\n",
		func(w *bufio.Writer, a *alertsearch.Row) { safecsv.WriteRow(w, csvCells(a)) },
		func(w *bufio.Writer, text string) { safecsv.WriteRow(w, []string{text}) },
	},
	"jsonl": {
		"application/x-ndjson", "",
		func(w *bufio.Writer, a *alertsearch.Row) { _, _ = w.WriteString(terminal.Escape(a.JSON) + "\n") },
		func(w *bufio.Writer, text string) {
			line := must(json.Marshal(map[string]string{"error": text}))
			_, _ = w.WriteString(terminal.Escape(string(line)) + "\n")
		},
	},
}

// Export returns the URL of a file with all matches. The user sees the list's gaps and notes
// beside the link, and so accepts them.
func (l *alertList) Export(format string) string {
	incomplete := ""
	if len(l.Gaps)+len(l.Notes) > 0 {
		incomplete = "1"
	}
	state := strings.TrimSpace(l.StateWord())
	changes := []string{"format", format, "incomplete", incomplete, "state", state, "view", "", "field", ""}
	if l.Filter.IsInbox { // its defaults aren't those of an export
		changes = append(changes, "since", l.Filter.sinceOrAll(), "level", strconv.Itoa(l.Filter.Level))
	}
	return l.Filter.link(exportPath, changes...)
}

// exportAlerts sends all alerts that the request's filter selects, the newest first.
func (h *Handler) exportAlerts(r *request) (content, error) {
	f, err := validAlerts(r)
	if err != nil {
		return content{}, err
	}
	if !f.values.Has("state") { // unlike a view, a file can't say that it lacks the closed alerts
		f.State = ""
	}
	suffix := r.URL.Query().Get("format")
	e := &export{
		format:      exportFormats[suffix],
		noun:        f.Noun(),
		query:       f.selection(),
		acceptsGaps: r.URL.Query().Get("incomplete") == "1",
	}
	if e.format.alert == nil {
		return content{}, badFilter("The format must be csv or jsonl.")
	}
	e.query.Rows, e.query.JSON = exportRows, true
	e.search = func(q alertsearch.Query) (*alertsearch.Result, error) {
		return h.cfg.Alerts.Finish(r.Context(), r.searcher(), q, nil)
	}
	name := exportName(e.noun + "s")
	if e.acceptsGaps {
		name += "-incomplete"
	}
	return h.boundedExport(func(w http.ResponseWriter) error { return e.send(w, name+"."+suffix) }), nil
}

// export is one download of alerts.
type export struct {
	format      exportFormat
	noun        string
	query       alertsearch.Query
	search      func(alertsearch.Query) (*alertsearch.Result, error)
	acceptsGaps bool
	gaps        []string
}

// send writes the response. It returns an error only if it has written nothing. After a later
// failure it aborts the response, so that the browser reports a failed download.
func (e *export) send(w http.ResponseWriter, name string) error {
	page, err := e.next()
	if err != nil {
		return err
	}
	setAttachment(w, e.format.contentType, name)
	out := bufio.NewWriterSize(w, 64<<10)
	// Flushing also tells the server not to count the time of the next search against the client.
	flush := func() {
		if out.Flush() != nil || http.NewResponseController(w).Flush() != nil {
			panic(http.ErrAbortHandler)
		}
	}
	_, _ = io.WriteString(out, e.format.head)
	for err == nil {
		for i := range page.Rows {
			e.format.alert(out, &page.Rows[i])
		}
		flush()
		if page.Older == "" {
			break
		}
		page, err = e.next()
	}
	// The file says what it lacks, because a proxy may hide that the response was aborted.
	for _, gap := range e.gaps {
		e.format.warning(out, "INCOMPLETE: "+gap)
	}
	if err != nil {
		e.format.warning(out, "INCOMPLETE: The export broke off here.")
	}
	flush()
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	return nil
}

// next returns the next page of alerts. It fails at a gap that the user hasn't accepted.
func (e *export) next() (*alertsearch.Result, error) {
	page, err := e.search(e.query)
	if err != nil {
		return nil, err
	}
	e.query.Now, e.query.Cursor = page.Now, page.Older
	gaps := describeGaps(page.Gaps, e.noun)
	for _, note := range page.Notes { // the indexer stands in for a node, but may lack some of its alerts
		gaps = append(gaps, "Some "+e.noun+"s may be missing. "+note)
	}
	for _, gap := range gaps {
		if len(e.gaps) < maxGaps && !slices.Contains(e.gaps, gap) {
			e.gaps = append(e.gaps, gap)
		}
	}
	if len(e.gaps) > 0 && !e.acceptsGaps {
		return nil, &problem{http.StatusServiceUnavailable, "The export would be incomplete.",
			strings.Join(e.gaps, " ") + " To export the rest, go back and reload the list first."}
	}
	return page, nil
}

// csvFields are the columns that are taken from an alert's JSON, named as in a query.
var csvFields = []string{"agent.name", "rule.description", "mitre", "srcip", "user", "location", "full_log"}

func csvCells(a *alertsearch.Row) []string {
	cells := []string{
		a.Time.UTC().Format("2006-01-02T15:04:05.000Z"),
		strconv.Itoa(a.Level),
		strconv.Itoa(a.Rule),
		a.Agent.String(),
		safecsv.Text(a.Node),
	}
	values := alertValues(a.JSON)
	values[alertquery.AgentName] = []string{a.AgentName} // a device goes by its own name
	for _, field := range csvFields {
		cells = append(cells, safecsv.Text(strings.Join(valuesOf(values, field), ", ")))
	}
	return append(cells, safecsv.Text(strings.ReplaceAll(a.JSON, ";", `\u003b`))) // the same JSON, which needs no apostrophe
}

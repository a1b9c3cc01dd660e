package webui

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"html/template"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"testudo/internal/analysis/coverage"
	"testudo/internal/analysis/input/source"
	"testudo/internal/analysis/respond/block"
	"testudo/internal/api/functions/inbox"
	"testudo/internal/api/functions/searchapi"
	"testudo/internal/api/webui/report"
)

const (
	// previewTime bounds the report that the navigation opens, so that a large cluster gets to the form.
	previewTime = 5 * time.Second

	// keepAliveTime is how often a slow report sends a blank line, so that proxies keep waiting.
	keepAliveTime = 20 * time.Second
)

// periodReport is the data of report.html.
type periodReport struct {
	*report.Report        // nil if there is only the form
	Origin         string // the cluster, and whose permissions apply

	Form    url.Values
	Groups  []string
	Refusal string

	Style template.CSS // only in a file
}

// ReportFile returns a report as HTML that needs no other file. origin says where it comes from.
func ReportFile(r *report.Report, origin string) ([]byte, error) {
	style := template.CSS(staticFiles()[styleSheet]) //nolint:gosec // it is our own
	var file bytes.Buffer
	err := templates()["report"].ExecuteTemplate(&file, "report-file", &periodReport{Report: r, Origin: origin, Style: style})
	return file.Bytes(), err
}

func (h *Handler) periodReport(r *request) (content, error) {
	if !r.who.Permissions.AllowsAny(agentRead) {
		return content{}, denied("the report", agentRead)
	}
	p := &periodReport{Form: r.URL.Query(), Origin: "the cluster " + h.cfg.Cluster + ", with the permissions of " + r.who.User}
	p.Groups, _ = h.readGroupNames(r) // they are only suggestions
	c := content{template: "report", title: "Report", data: p, still: true}
	get := func(name string) string { return strings.TrimSpace(p.Form.Get(name)) }
	scope, err := report.NewScope(get("group"), get("since"), get("until"))
	if err != nil {
		p.Refusal = sentence(err.Error())
		return c, nil
	}
	return h.boundedExport(func(w http.ResponseWriter) error {
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		p.collect(r.Context(), h.reportCluster(r, keepAlive(w)), scope)
		data := h.frame(r, view{section: "Report"}, c)
		if err := templates()[c.template].ExecuteTemplate(w, "layout", data); err != nil {
			h.logFailure(cmp.Or(r.Context().Err(), err))
			panic(http.ErrAbortHandler) // half a report must not look whole
		}
		return nil
	}), nil
}

// collect sets the Report or the Refusal.
func (p *periodReport) collect(ctx context.Context, cluster report.Cluster, scope report.Scope) {
	if len(p.Form) == 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, previewTime)
		defer cancel()
	}
	switch found, err := report.Collect(ctx, cluster, scope); {
	case errors.Is(err, report.ErrNoMembers):
		p.Refusal = sentence(err.Error())
	case err == nil:
		p.Report = found
	}
}

// keepAlive returns a report.Cluster.Progress that writes to w from time to time.
func keepAlive(w http.ResponseWriter) func(float64) {
	last := time.Now()
	return func(float64) {
		if time.Since(last) < keepAliveTime {
			return
		}
		last = time.Now()
		_, _ = io.WriteString(w, "\n") // if the browser has gone, the request's context ends
		_ = http.NewResponseController(w).Flush()
	}
}

// reportCluster returns a Cluster that has the user's permissions.
func (h *Handler) reportCluster(r *request, progress func(float64)) report.Cluster {
	get := func(ctx context.Context, path string, query url.Values, v any) error {
		return h.cfg.API.Do(ctx, r.who, http.MethodGet, path+"?"+query.Encode(), nil, v)
	}
	return report.Cluster{
		Alerts: func(ctx context.Context, q searchapi.Request) (*searchapi.Answer, error) {
			return searchapi.New(h.cfg.Alerts).Run(ctx, r.searcher(), q)
		},
		History: func(ctx context.Context, q inbox.HistoryQuery) (*inbox.History, error) {
			query := url.Values{
				"since":  {q.Since},
				"until":  {q.Until},
				"offset": {strconv.Itoa(q.Offset)},
				"limit":  {strconv.Itoa(q.Limit)},
			}
			if q.Group != "" {
				query.Set("group", q.Group)
			}
			var answer struct{ Data inbox.History }
			return &answer.Data, get(ctx, "/alerts/inbox/history", query, &answer)
		},
		Blocks: func(ctx context.Context) (*block.List, error) {
			var answer struct{ Data block.List }
			return &answer.Data, get(ctx, "/blocks", url.Values{"limit": {"100000"}}, &answer)
		},
		Sources: func(ctx context.Context, match string) (source.List, error) {
			var answer struct{ Data source.List }
			err := get(ctx, "/sources", url.Values{"match": {match}, "limit": {"100000"}}, &answer) // more than the master watches
			return answer.Data, err
		},
		Coverage: func(ctx context.Context, q coverage.Query) (*coverage.Report, error) {
			var answer struct{ Data coverage.Report }
			return &answer.Data, get(ctx, "/coverage", coverageQuery(q), &answer)
		},
		Agents: func(ctx context.Context, q string, limit int) ([]report.Agent, error) {
			var answer affected[report.Agent]
			query := url.Values{"q": {q}, "limit": {strconv.Itoa(limit)}, "sort": {"id"}, "select": {report.AgentFields}}
			err := get(ctx, "/agents", query, &answer)
			return answer.Data.Items, err
		},
		Groups: func(ctx context.Context) ([]report.Group, error) {
			var answer affected[report.Group]
			err := get(ctx, "/groups", url.Values{"select": {"name"}, "limit": {"100000"}}, &answer)
			return answer.Data.Items, err
		},
		Fleet:    h.fleetCaller(r),
		Explain:  func(err error) string { return sentence(err.Error()) },
		Progress: progress,
	}
}

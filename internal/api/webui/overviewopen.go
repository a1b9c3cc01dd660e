package webui

import (
	"net/url"
	"time"

	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/platform/distinct"
)

// openAlerts sums up the inbox for the overview.
type openAlerts struct {
	High *alertList // nil after a failure

	highRows, rows   int
	alerts           int
	highHosts, hosts []string // the most urgent first
	highSince        time.Time
	others           []cardItem // the first rows that aren't high

	lacks       []string // why alerts may be missing
	isSearching bool
}

func (h *Handler) openAlerts(r *request) *openAlerts {
	f, err := parseAlertFilter(url.Values{"since": {"all"}})
	var list *alertList
	if err == nil && h.cfg.Alerts != nil {
		list, err = h.findAlerts(r, f, f.query())
	}
	if list == nil {
		h.logFailure(err)
		return &openAlerts{lacks: []string{"The alerts can’t be searched. The node’s log has the reason."}}
	}
	o := &openAlerts{rows: len(list.Groups), alerts: list.Counts.Total(), lacks: describeGaps(list.Gaps, "alert"), isSearching: !list.Done}
	high := *list.Result
	high.Groups, high.MoreGroups = nil, false
	for _, g := range list.Groups {
		o.hosts = distinct.Append(o.hosts, g.Latest.AgentName)
		if g.Level >= alertsearch.High {
			high.Groups = append(high.Groups, g)
			o.highRows++
			o.highHosts = distinct.Append(o.highHosts, g.Latest.AgentName)
			o.highSince = g.First
		}
	}
	o.High = &alertList{Result: &high, Filter: f}
	return o
}

func (o *openAlerts) isComplete() bool { return len(o.lacks) == 0 && !o.isSearching }

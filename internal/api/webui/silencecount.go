package webui

import (
	"context"
	"net/url"
	"strconv"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/analysis/author/silencedraft"
	"testudo/internal/api/functions/alertsearch"
)

const (
	silencePeriod = "7d"
	// countTime is the timeout for counting a draft's alerts. After it, the draft shows partial counts.
	countTime = 8 * time.Second
)

// silenceCount says how many of the last week's alerts a silence would have removed.
type silenceCount struct {
	Covered string // such as "at least 3 alerts"
	Path    string // lists them
	OfRule  string // the number of all alerts of the rule; "" if unknown
	Gaps    []string
	Problem string // why nothing was counted
}

func (h *Handler) countSilenced(r *request, id int, chosen []silencedraft.Value) *silenceCount {
	ofRule := alertquery.Term(alertquery.RuleID, strconv.Itoa(id))
	terms := append(make([]string, 0, 1+len(chosen)), ofRule)
	for _, v := range chosen {
		terms = append(terms, v.Query)
	}
	ctx, cancel := context.WithTimeout(r.Context(), countTime)
	defer cancel()
	q := alertsearch.Query{Text: alertquery.All(terms...), Since: silencePeriod, Count: true}
	var partial *alertsearch.Result
	found, err := h.cfg.Alerts.Finish(ctx, r.searcher(), q, func(sofar *alertsearch.Result) { partial = sofar })
	if err != nil && ctx.Err() != nil && partial != nil {
		found, err = partial, nil
	}
	if err != nil {
		return &silenceCount{Problem: sentence(err.Error())}
	}
	c := &silenceCount{
		Covered: count(found.Counts.Total(), "alert", "alerts"), Gaps: gapsOfCount(r, found),
		Path: alertsPath + "?" + url.Values{"query": {q.Text}, "since": {silencePeriod}, "view": {"list"}}.Encode(),
	}
	if !found.Complete() {
		c.Covered = "at least " + c.Covered
		return c
	}
	q.Text, q.Now = ofRule, found.Now
	if all, err := h.cfg.Alerts.Finish(ctx, r.searcher(), q, nil); err == nil && all.Complete() {
		c.OfRule = number(all.Counts.Total())
	}
	return c
}

// gapsOfCount says which alerts a count leaves out.
func gapsOfCount(r *request, found *alertsearch.Result) (gaps []string) {
	if !found.Done {
		gaps = append(gaps, "The nodes haven’t searched the whole week yet. Update the draft to count again.")
	}
	gaps = append(gaps, describeGaps(found.Gaps, "alert")...)
	if !r.who.Permissions.AllowsAll(agentRead, "agent:id") {
		gaps = append(gaps, "This counts only the agents that you may see, but the silence also applies to others that have these values.")
	}
	return append(gaps, found.Notes...)
}

package webui

import (
	"cmp"
	"encoding/json"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/analysis/author/explain"
	"testudo/internal/analysis/author/logtest"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module/winevent"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/rules/sigma"
	"testudo/internal/platform/sorted"
)

const (
	logtestRun    = "logtest:run"
	maxTrialLines = 50
	maxTrialForm  = 64 << 10 // the most that package httpapi passes on
)

// trialPage is the data of trial.html.
type trialPage struct {
	Logs, Location, Rule string // the form's fields
	Problem              string
	Explained            bool // the user may read all rules and decoders, which explanations quote
	Results              []trialResult
	Alerts, Failures     int                  // the totals of Results
	Late                 []explain.SigmaMatch // correlations that fire only at the end of their windows
}

// trialResult is the outcome of one log.
type trialResult struct {
	Log      string
	Failure  string // why the log wasn't analysed
	Warnings []string

	Alerts  int
	Decoder string
	Fields  []explain.Field
	RuleID  int // 0 if no XML rule fired
	Output  *logtest.Output
	Report  *explain.Report
	Advice  event.Advice // of the XML rule
	Sigma   []explain.SigmaMatch
}

// Steps returns the decoders and rules that were tried, as "testudo logtest --explain" shows them.
func (t trialResult) Steps() string { return strings.Join(t.Report.StepLines(false), "\n") }

func (r *request) mayTryLogs() bool { return r.who.Permissions.Allows(logtestRun, "*:*:*") }

func (h *Handler) tryLogs(r *request) (content, error) {
	may := r.who.Permissions
	if !r.mayTryLogs() {
		return content{}, forbidden("try logs", logtestRun)
	}
	set := h.loadedRules()
	if set == nil {
		return content{}, h.errNoRuleset()
	}
	session := h.cfg.Analysis.Trial()
	if session == nil {
		return content{}, &problem{http.StatusServiceUnavailable, h.cfg.Node + " doesn’t try logs at present.",
			"Its analysis isn’t running, or <rule_test> is disabled in its ossec.conf."}
	}
	hidden := r.hiddenSilences(set)
	isHidden := func(f sigma.Filter) bool { return !r.mayReadRules(f.File) }
	hidesFilter := set.Sigma != nil && slices.ContainsFunc(set.Sigma.Filters, isHidden)
	readsRuleset := may.AllowsAll(rulesRead, "rule:file") && may.AllowsAll("decoders:read", "decoder:file")
	p := &trialPage{
		Logs:      r.PostFormValue("logs"),
		Rule:      strings.TrimSpace(r.FormValue("rule")),
		Location:  cmp.Or(strings.TrimSpace(r.FormValue("location")), logtest.DefaultLocation),
		Explained: readsRuleset && len(hidden) == 0 && !hidesFilter,
	}
	var err error
	if r.Method == http.MethodPost {
		err = p.run(r, session)
	}
	for _, t := range p.Results {
		if t.RuleID != 0 && slices.Contains(hidden, t.RuleID) {
			t.Output.Rule.Description = ruleset.HiddenSilence
		}
	}
	return content{template: "trial", title: "Try a log", data: p, still: true}, err
}

// hiddenSilences returns the IDs of the XML silences that a trial must not quote to the user.
func (r *request) hiddenSilences(set *ruleset.Ruleset) (ids []int) {
	for _, x := range set.Rules.All {
		if ruleset.IsSilence(x.File) && !r.mayReadRules(x.File) {
			ids = append(ids, x.ID)
		}
	}
	return ids
}

// run tries the logs in one session, so that frequency rules count them.
func (p *trialPage) run(r *request, session *logtest.Client) error {
	logs := slices.DeleteFunc(strings.Split(strings.ReplaceAll(p.Logs, "\r\n", "\n"), "\n"), func(line string) bool { return strings.TrimSpace(line) == "" })
	if winevent.BeginsXML(p.Logs) && strings.Count(p.Logs, "</Event>") == 1 {
		logs = []string{p.Logs}
	}
	if len(logs) == 0 || len(logs) > maxTrialLines {
		p.Problem = "Enter 1 to " + number(maxTrialLines) + " log lines. For more, use 'testudo logtest'."
		return nil
	}
	q := explain.Question{Steps: p.Explained}
	if id, err := strconv.Atoi(p.Rule); p.Explained && err == nil {
		q.Rule = &id
	} else if p.Explained {
		q.Sigma = p.Rule
	}
	for _, log := range logs {
		answer, err := session.Try(r.Context(), p.Location, log, q)
		if err = cmp.Or(err, r.Context().Err()); err != nil {
			return err
		}
		t := newTrialResult(log, answer)
		p.Results = append(p.Results, t)
		p.Alerts += t.Alerts
		if t.Failure != "" {
			p.Failures++
		}
	}
	end, err := session.End(r.Context())
	if err == nil {
		p.Late = end.Data.Sigma
	}
	return err
}

func newTrialResult(log string, a *logtest.Answer) trialResult {
	t := trialResult{Log: log, Output: a.Data.Output, Advice: a.Data.Advice, Sigma: a.Data.Sigma}
	for _, message := range a.Data.Messages {
		if kind, text, _ := strings.Cut(message, ": "); kind != "INFO" {
			t.Warnings = append(t.Warnings, text)
		}
	}
	if t.Output == nil || a.Data.Explanation == nil || a.Data.Explanation.Report == nil {
		t.Failure = cmp.Or(a.Message, "This log wasn’t analysed.")
		return t
	}
	t.Report, t.Decoder = a.Data.Explanation.Report, t.Output.Decoder.Name
	t.RuleID, _ = strconv.Atoi(t.Output.Rule.ID) // "" if no rule fired
	t.Fields = explain.DataFields(must(json.Marshal(t.Output.Data)))
	for _, name := range sorted.Keys(t.Report.GeoIP) {
		t.Fields = append(t.Fields, explain.Field{Name: name, Value: t.Report.GeoIP[name]})
	}
	for _, name := range t.Report.GaveUp {
		t.Warnings = append(t.Warnings, "A pattern of "+name+" gave up, which counts as no match.")
	}
	if t.Report.Alert {
		t.Alerts++
	}
	for _, m := range t.Sigma {
		if m.Alert {
			t.Alerts++
		}
	}
	return t
}

package logtest

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/author/explain"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/event/unwrap"
	"testudo/internal/analysis/module/winevent"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/platform/gctune"
)

// session is the state of one client's logtest session.
type session struct {
	token string
	used  time.Time // guarded by sessions.mu
	rules *ruleset.Ruleset

	mu        sync.Mutex // held while an event is processed
	worker    *engine.Worker
	explainer explain.Explainer
	logLevel  int
	event     event.Event
	pieces    unwrap.Preview
}

// sessions is the set of open sessions.
type sessions struct {
	mu      sync.Mutex
	byToken map[string]*session
}

// find returns the session for a token and marks it as used. It returns nil for an
// unknown token.
func (s *sessions) find(token string) *session {
	s.mu.Lock()
	defer s.mu.Unlock()
	found := s.byToken[token]
	if found != nil {
		found.used = time.Now()
	}
	return found
}

// sessionsBytes bounds the estimated memory of the earlier sessions. Each has an engine, and keeps
// the ruleset with which it began.
func sessionsBytes() int { return 3 * gctune.Fit(64<<20) }

// nodeBytes estimates an engine's memory for each node of the rule tree, and for each Sigma rule.
const nodeBytes = 192

// add registers a session. It ends the sessions that have been idle the longest, until at most
// limit are open and they fit into room bytes. The new session always stays.
func (s *sessions) add(added *session, limit, room int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	newestFirst := func(a, b *session) int { return b.used.Compare(a.used) }
	others := slices.SortedFunc(maps.Values(s.byToken), newestFirst)
	isCounted := map[*ruleset.Ruleset]bool{added.rules: true} // the cache holds it anyway
	for i, other := range others {
		room -= nodeBytes * (other.rules.Rules.Nodes + len(other.rules.Sigma.Rules))
		if !isCounted[other.rules] {
			isCounted[other.rules] = true
			room -= other.rules.Size
		}
		if i+1 >= limit || room < 0 {
			delete(s.byToken, other.token)
		}
	}
	added.used = time.Now()
	s.byToken[added.token] = added
}

// remove ends a session and returns it. It returns nil for an unknown token.
func (s *sessions) remove(token string) *session {
	s.mu.Lock()
	defer s.mu.Unlock()
	found := s.byToken[token]
	delete(s.byToken, token)
	return found
}

// endIdle ends the sessions that were last used before the given time.
func (s *sessions) endIdle(before time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.byToken, func(_ string, idle *session) bool { return idle.used.Before(before) })
}

// open starts a session with the current ruleset files. On success, the returned
// problems are warnings. On failure, they say why the ruleset was rejected.
func (s *Server) open() (*session, []*ruleset.Problem, error) {
	settings, err := s.c.Settings()
	if err != nil {
		return nil, nil, err
	}
	rules, problems := s.c.Rules, []*ruleset.Problem(nil)
	if rules == nil {
		if rules, problems, err = s.rulesets.load(s.c.Home, settings.Ruleset); err != nil {
			return nil, problems, err
		}
	}
	options := s.c.Engine
	options.Home, options.DropFirewall, options.TestSession = "", false, true
	e, err := engine.New(rules, options)
	if err != nil {
		return nil, problems, fmt.Errorf("start the rules: %w", err)
	}
	shown := s.c.Alert
	shown.LogLevel, shown.MailLevel = settings.LogLevel, settings.MailLevel
	token := make([]byte, 4)
	_, _ = rand.Read(token) // never fails
	renderer := alert.New(shown)
	opened := &session{token: hex.EncodeToString(token), rules: rules, worker: e.Worker(), logLevel: settings.LogLevel}
	opened.explainer = explain.Explainer{
		Worker: opened.worker, Tree: rules.Rules, Sigma: rules.Sigma, Problems: problems,
		IsAlert: renderer.IsAlert, LogLevel: settings.LogLevel, DropFirewall: s.c.Engine.DropFirewall,
		Render: func(e *event.Event, v *event.Verdict) []byte {
			output, gap := renderer.AppendJSON(nil, e, v, nil, alert.Logtest)
			return alert.InsertPosition(output, gap, s.c.Position())
		},
	}
	s.sessions.add(opened, s.c.MaxSessions, sessionsBytes())
	return opened, problems, nil
}

var errNotParsed = errors.New("the location can't be used")

// result is the outcome of testing one log line.
type result struct {
	output []byte // the alert's JSON
	alert  bool   // whether the line would raise an alert
	rule   *event.Rule
	report *explain.Report

	undecoded    error // why a Windows event has no fields
	isUnfinished bool  // the line is a piece, and not the last
	events       int   // number of events in an array; else 0
}

// DefaultLocation is the location of a line whose file the user hasn't named.
const DefaultLocation = "/var/log/test"

// message returns the line as the analysis would receive it. A Windows event comes from the
// event channel, unless the user says that it is from a log file.
func (l *lineRequest) message() (message string, isWindows bool) {
	agent, file := "", l.location
	if name, rest, ok := strings.Cut(file, "->"); ok && file[0] == '[' {
		agent, file = name+"->", rest
	}
	isFile := strings.ContainsAny(file, `/\`) && file != DefaultLocation && l.format != "eventchannel"
	if text, ok := winevent.FromPasted(l.text); ok && !isFile {
		return "f:" + event.EscapeLocation(agent+winevent.Location) + ":" + text, true
	}
	return "1:" + event.EscapeLocation(l.location) + ":" + l.text, false
}

// process analyses a log line in the session.
func (t *session) process(line *lineRequest, host string, trace func(string)) (result, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	e := &t.event
	message, isWindows := line.message()
	if err := e.Parse(message, time.Now(), host); err != nil {
		return result{}, fmt.Errorf("%w: %w", errNotParsed, err)
	}
	var undecoded error
	if isWindows { // a new decoder, because the result points into its buffers
		var toRules bool
		if toRules, undecoded = winevent.New().Decode(context.Background(), e); !toRules {
			return result{}, fmt.Errorf("the Windows event is incomplete: %w", undecoded)
		}
	}
	t.worker.Trace = trace
	isUnfinished := t.pieces.Join(e)
	if texts := t.worker.Split(e); texts != nil {
		return t.analyseArray(texts, line.question), nil
	}
	r := t.analyse(e, line.question)
	r.undecoded, r.isUnfinished = undecoded, isUnfinished
	return r, nil
}

// maxArrayMatches bounds the matches of Sigma rules in the result of an array.
const maxArrayMatches = 100

// analyseArray analyses the texts of the array in t.event. It returns the last result of the highest
// level, with the Sigma matches of all.
func (t *session) analyseArray(texts []string, question explain.Question) (highest result) {
	var matches []explain.SigmaMatch
	for _, text := range texts {
		e := t.event
		e.Dynamic = nil
		e.SetText(text)
		r := t.analyse(&e, question)
		if len(matches) < maxArrayMatches {
			matches = append(matches, r.report.Sigma...)
		}
		if !highest.rule.Outranks(r.rule) {
			highest = r
		}
		t.worker.Trace = nil // the steps of thousands of records wouldn't fit into a reply
	}
	highest.report.Sigma = matches
	highest.events = len(texts)
	return highest
}

func (t *session) analyse(e *event.Event, question explain.Question) result {
	v, report := t.explainer.Process(e, question)
	// As in Wazuh's logtest, the options log_alert and no_log are ignored here.
	alerts := v.Rule != nil && v.Rule.Level > 0 && v.Rule.Level >= t.logLevel && !v.Ignored
	return result{output: t.explainer.Render(e, &v), alert: alerts, rule: v.Rule, report: report}
}

// closeWindows judges all windows of correlations as if no further event came.
func (t *session) closeWindows() []explain.SigmaMatch {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.explainer.CloseWindows(time.Now().AddDate(100, 0, 0))
}

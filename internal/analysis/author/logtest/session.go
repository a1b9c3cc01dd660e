package logtest

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/author/explain"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/rules/ruleset"
)

// session is the state of one client's logtest session.
type session struct {
	token string
	used  time.Time // guarded by sessions.mu

	mu        sync.Mutex // held while an event is processed
	engine    *engine.Engine
	worker    *engine.Worker
	renderer  *alert.Renderer
	explainer explain.Explainer
	logLevel  int
	event     event.Event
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

// add registers a session. If limit sessions are already open, it ends the one that has
// been idle the longest.
func (s *sessions) add(added *session, limit int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.byToken) >= limit {
		var oldest *session
		for _, other := range s.byToken {
			if oldest == nil || other.used.Before(oldest.used) {
				oldest = other
			}
		}
		s.end(oldest)
	}
	added.used = time.Now()
	s.byToken[added.token] = added
}

// remove ends a session. It returns false for an unknown token.
func (s *sessions) remove(token string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	found := s.byToken[token]
	if found != nil {
		s.end(found)
	}
	return found != nil
}

// endIdle ends the sessions that were last used before the given time.
func (s *sessions) endIdle(before time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, other := range s.byToken {
		if other.used.Before(before) {
			s.end(other)
		}
	}
}

func (s *sessions) endAll() { s.endIdle(time.Now().Add(time.Hour)) }

func (s *sessions) end(ended *session) { delete(s.byToken, ended.token) }

// open starts a session with the current ruleset files. On success, the returned
// problems are warnings. On failure, they say why the ruleset was rejected.
func (s *Server) open() (*session, []*ruleset.Problem, error) {
	settings, err := s.c.Settings()
	if err != nil {
		return nil, nil, err
	}
	rules, problems, err := s.rulesets.load(s.c.Home, settings.Ruleset)
	if err != nil {
		return nil, problems, err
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
	opened := &session{token: hex.EncodeToString(token), engine: e, worker: e.Worker(), renderer: alert.New(shown), logLevel: settings.LogLevel}
	opened.explainer = explain.Explainer{
		Worker: opened.worker, Tree: rules.Rules, Problems: problems,
		IsAlert: opened.renderer.IsAlert, LogLevel: settings.LogLevel, DropFirewall: s.c.Engine.DropFirewall,
	}
	s.sessions.add(opened, s.c.MaxSessions)
	return opened, problems, nil
}

var errNotParsed = errors.New("the location can't be used")

// result is the outcome of testing one log line.
type result struct {
	output []byte // the alert's JSON
	alert  bool   // whether the line would raise an alert
	rule   *event.Rule
	report *explain.Report
}

// process analyses a log line in the session.
func (t *session) process(line *lineRequest, host string, position int64, trace func(string)) (result, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	e := &t.event
	if err := e.Parse("1:"+event.EscapeLocation(line.location)+":"+line.text, time.Now(), host); err != nil {
		return result{}, fmt.Errorf("%w: %w", errNotParsed, err)
	}
	t.worker.Trace = trace
	v, report := t.explainer.Process(e, line.question)
	output, gap := t.renderer.AppendJSON(nil, e, &v, nil, alert.Logtest)
	output = alert.InsertPosition(output, gap, position)
	// As in Wazuh's logtest, the options log_alert and no_log are ignored here.
	alerts := v.Rule != nil && v.Rule.Level > 0 && v.Rule.Level >= t.logLevel && !v.Ignored
	return result{slices.Clip(output), alerts, v.Rule, report}, nil
}

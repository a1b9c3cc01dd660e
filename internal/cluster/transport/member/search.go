package member

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/wazuhversion"
)

// search is a worker's state while it guesses the master's version. A master of
// Wazuh or Testudo 0.1 accepts only workers of their own version
// (docs/reference/wazuh.md#the-version-that-a-node-presents). The zero value means that no
// search is running.
type search struct {
	next     wazuhversion.Release   // the version to send in the next hello
	untried  []wazuhversion.Release // the versions not yet tried in this round
	refusals int
	quick    int  // number of refusals in the first round, which get only a short pause
	hurry    bool // the next pause is short
	ask      bool // after the next refusal, ask the master for its version
}

// hello returns the hello of the next attempt. Trying a version doesn't change the node's
// own.
func (w *Worker) hello() session.Hello {
	h := w.cfg.Hello
	switch {
	case w.search.refusals > 0:
		h.Version = w.search.next.String()
	case w.cfg.Chooser != nil:
		h.Version = w.cfg.Chooser.Presented.Get().String()
	}
	return h
}

// askTime is the timeout for asking a master for its version after it has refused the
// hello.
const askTime = 5 * time.Second

// askVersion asks a master that has refused the hello for its version, and returns the zero
// value on failure. This works because a Wazuh master keeps the connection open and still
// answers get_nodes (docs/internals/wire.md#hello).
func (w *Worker) askVersion(ctx context.Context, s *session.Session) wazuhversion.Release {
	if w.cfg.Chooser == nil || w.search.refusals > 0 && !w.search.ask {
		return wazuhversion.Release{}
	}
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	answer, err := s.Request(ctx, "get_nodes", []byte(`{"filter_type": "master"}`))
	var nodes struct {
		Items []struct {
			Type    string               `json:"type"`
			Version wazuhversion.Release `json:"version"`
		} `json:"items"`
	}
	if err != nil || json.Unmarshal(answer, &nodes) != nil || len(nodes.Items) == 0 || nodes.Items[0].Type != "master" {
		return wazuhversion.Release{}
	}
	return nodes.Items[0].Version
}

// chooseNext picks the version for the attempt after error 3031. It returns true if that
// attempt is likely to succeed, and false if the refusal should be reported to the
// operator.
func (w *Worker) chooseNext(try *attempt) (hopeful bool) {
	chooser, s := w.cfg.Chooser, &w.search
	isNamed := try.master != wazuhversion.Release{}
	if !chooser.IsAuto() || isNamed && !try.master.IsSupported() {
		*s = search{}
		if isNamed && chooser != nil {
			chooser.RefusedBy(try.master)
		}
		return false
	}
	s.refusals++
	tried, _ := wazuhversion.Parse(try.hello.Version)
	if len(s.untried) == 0 {
		own := chooser.Choice()
		nextPatch := wazuhversion.Release{Major: own.Presented.Major, Minor: own.Presented.Minor, Patch: own.Presented.Patch + 1}
		s.untried = wazuhversion.Candidates(own.Presented, own.Installed, wazuhversion.Baseline, wazuhversion.Newest, nextPatch)
		s.quick = len(s.untried)
	}
	s.untried = slices.DeleteFunc(s.untried, func(r wazuhversion.Release) bool { return r == tried })
	hopeful = s.refusals < s.quick
	s.hurry, s.ask = hopeful, isNamed || !hopeful
	switch {
	case isNamed && try.master != tried:
		s.next = try.master
		if s.refusals == 1 {
			w.cfg.Log.Info(fmt.Sprintf("The master has version %s and refuses %s; connecting again with its version.", s.next, tried))
		}
	case len(s.untried) == 0:
		s.next = chooser.Presented.Get()
	default:
		s.next = s.untried[0]
		if s.refusals == 1 {
			w.cfg.Log.Info(fmt.Sprintf("The master refuses version %s and doesn't name its own; trying the known releases.", tried))
		}
	}
	return hopeful
}

// versionAdvice returns an explanation and a remedy for error 3031 (version mismatch).
func (w *Worker) versionAdvice(try *attempt) (fact, remedy string) {
	switch {
	case try.hopeful:
		return "this node is looking for the master's version", "wait a minute, or set version in etc/testudo.yaml to the master's"
	case try.master != wazuhversion.Release{}:
		return fmt.Sprintf("the master has version %s, and we present %s", try.master, try.hello.Version), wazuhversion.RefusalRemedy(try.master)
	case w.cfg.Chooser.IsAuto():
		return "the master accepts none of the releases that this Testudo knows", "set version in etc/testudo.yaml to the master's, and restart the node"
	}
	return "the master runs another version; we present " + try.hello.Version, "set version in etc/testudo.yaml to auto or to the master's, and restart the node"
}

func (w *Worker) versionHint(try *attempt) slog.Attr {
	fact, remedy := w.versionAdvice(try)
	return slog.String("hint", fact+"; "+remedy)
}

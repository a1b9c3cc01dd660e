package forward

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/analysis/alerts/alerttopic"
	"testudo/internal/platform/cjson"
)

// This file folds bots' alerts into one message an hour (docs/reference/notifications.md#bots-noise).

const (
	noiseInterval = time.Hour
	noiseVersion  = 1  // of the format of heldNoise
	maxNoiseRules = 24 // so that the link fits into a chat's field
)

// sharedNetwork is the range of RFC 6598, which overlay networks use for their own machines.
var sharedNetwork = netip.MustParsePrefix("100.64.0.0/10")

// isNoise reports whether a is a scan or a failed login from the internet. A high alert never is, and
// neither is one whose rule says that the client has got somewhere.
func isNoise(a *Alert) bool {
	hasGroup := func(names ...string) bool { return alerttopic.HasGroup(a.Groups, names...) }
	if a.Level >= highLevel || hasGroup("authentication_success", "despite_trust") {
		return false
	}
	root := a.Tree()
	hasTechnique := func(id string) bool {
		for technique := range root.Get("rule").Get("mitre").Get("id").All() {
			if strings.HasPrefix(technique.Text(), id) {
				return true
			}
		}
		return false
	}
	isGuess := hasGroup("authentication_failed") || hasGroup("invalid_login") && hasTechnique("T1110")
	isScan := hasTechnique("T1595")
	return (alerttopic.Of(a.Groups).IsNoise() || isGuess || isScan) && isFromInternet(root)
}

// isFromInternet reports whether the client that an alert names has a public address.
func isFromInternet(alert cjson.Value) bool {
	for _, path := range alertquery.SourceFields {
		value := alert
		for name := range strings.SplitSeq(path, ".") {
			value = value.Get(name)
		}
		if address, ok := alertquery.ParseAddress(value.Text()); ok {
			address = address.Unmap()
			return address.IsGlobalUnicast() && !address.IsPrivate() && !sharedNetwork.Contains(address)
		}
	}
	return false
}

// Noise says more about a Fold of bots' alerts.
type Noise struct {
	LowestLevel  int   `json:"lowest"`
	Rules        []int `json:"rules"` // at most maxNoiseRules
	HasMoreRules bool  `json:"more_rules,omitempty"`
}

// heldNoise is the noise in a destination's state.
type heldNoise struct {
	Version int       `json:"version"`
	SentAt  time.Time `json:"sent_at,omitzero"` // of the latest message
	message           // its sample is the first alert of the highest level; Count is 0 if none waits
}

func (h *heldNoise) isValid() bool {
	isWhole := h.Noise != nil && len(h.Noise.Rules) <= maxNoiseRules && h.First.Unix() > 0 && h.At.isValid()
	return h.Version == noiseVersion && (h.Count == 0 || h.Count > 0 && isWhole)
}

// noiseHolder counts bots' alerts until their message is due. The zero value holds none.
type noiseHolder struct {
	held  heldNoise
	saved *heldNoise // the result of toSave; nil after a change

	failures int // failed attempts in a row
	retryAt  time.Time
}

func (n *noiseHolder) count() int { return n.held.Count }

func (n *noiseHolder) restore(saved *heldNoise) {
	if saved != nil && saved.isValid() {
		n.held = *saved
	}
}

// toSave returns a copy for the state. It returns the same pointer until something changes.
func (n *noiseHolder) toSave() *heldNoise {
	if n.saved == nil && n.held.Version != 0 {
		n.saved = new(n.held)
	}
	return n.saved
}

func (n *noiseHolder) forgetSample() {
	n.held.At = position{}
	n.held.AgentID = ""
	n.saved = nil
}

func (n *noiseHolder) add(a *Alert) {
	m := &n.held.message
	one := foldOf(a)
	noise := Noise{LowestLevel: one.Level}
	if m.Count == 0 {
		m.Fold = one
	} else {
		noise = *m.Noise
		m.merge(&one)
	}
	if m.Count == 1 || one.Level > m.Level {
		m.Level = one.Level
		m.At = a.start
		m.keep(a, smallBacklog+1)
	}
	noise.LowestLevel = min(noise.LowestLevel, one.Level)
	switch {
	case slices.Contains(noise.Rules, a.RuleID):
	case len(noise.Rules) < maxNoiseRules:
		noise.Rules = append(slices.Clip(noise.Rules), a.RuleID) // a saved copy shares the list
	default:
		noise.HasMoreRules = true
	}
	m.Noise = &noise
	n.held.Version = noiseVersion
	n.saved = nil
}

// hasPaused reports whether the latest message is an interval ago. After the clock was set back, it is.
func (n *noiseHolder) hasPaused() bool {
	since := time.Since(n.held.SentAt)
	return since >= noiseInterval || since < 0
}

// enqueue adds an alert to q, or to the noise.
func (f *Forwarder) enqueue(q *foldQueue, a *Alert) {
	if !f.d.FoldsNoise || !isNoise(a) {
		q.add(a)
		return
	}
	f.noise.add(a)
	f.showNoise()
}

func (f *Forwarder) showNoise() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.status.Noise = f.noise.count()
}

// sendNoiseIfDue makes one attempt to deliver the noise. It never pauses, so that no other alert waits.
func (f *Forwarder) sendNoiseIfDue(ctx, sending context.Context) {
	n := &f.noise
	m := &n.held.message
	isDue := n.hasPaused() || f.isFinal.Load() || !f.d.FoldsNoise
	mayTry := f.atEnd && ctx.Err() == nil && !time.Now().Before(n.retryAt)
	if m.Count == 0 || !isDue || !mayTry {
		return
	}
	switch {
	case f.o.isTooOld(m.Last):
		f.skip(m.Fold)
	case f.d.mode() != Folded:
		lost := loss{Alerts: m.Count, span: spanOf(m.First, m.Last)}
		f.lose(&f.status.Skipped, lost, skippedMessage, "the destination's messages can't show the count of bots' alerts")
	case !f.sendNoise(ctx, sending):
		return
	}
	*n = noiseHolder{held: heldNoise{Version: noiseVersion, SentAt: time.Now()}}
	f.showNoise()
	f.markSent()
	f.advance()
}

// sendNoise reports whether the destination has accepted the noise's message.
func (f *Forwarder) sendNoise(ctx, sending context.Context) bool {
	n := &f.noise
	m := &n.held.message
	if m.sample == nil && m.At.File != "" {
		reader := f.newLookahead()
		defer reader.in.close()
		m.sample = reader.readAt(ctx, m.At)
	}
	alerts := []*Alert{m.alert()}
	err := f.d.Send(sending, alerts)
	if err == nil {
		f.reportCuts(alerts)
		f.reportSend(m.Count, nil)
		return true
	}
	if ctx.Err() != nil {
		return false
	}
	f.reportSend(0, err)
	n.failures++
	pause := sendRetries.Pause(n.failures)
	if unavailable, ok := errors.AsType[*unavailableError](err); ok {
		pause = unavailable.delay(pause)
	} else if m.sample != nil { // a firewall may refuse the log of an attack, so every other attempt has no text
		m.sample.Withheld = !m.sample.Withheld
	}
	n.retryAt = time.Now().Add(pause)
	return false
}

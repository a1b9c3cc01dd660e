package engine

import (
	"cmp"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/rule"
	"testudo/internal/analysis/rules/scenario"
)

// This file lets scenarios count over all nodes (docs/internals/extensions.md#logins). Each node
// counts its own logins. The master counts those of the workers too, and answers with the attacks
// that have been reported, so that no worker reports one again. Two nodes that complete a count
// before they hear of each other, which takes about 10 ms, both raise an alert. Logins that a worker
// hasn't sent when it stops count only on that worker.

// LoginSender passes a worker's logins to the master's Correlator.CountLogin.
type LoginSender interface {
	// IsSending reports whether the node is a worker whose master may count its logins.
	IsSending() bool
	// Send must neither block nor keep the record.
	Send(record []byte)
}

// maxPause is the longest timeframe that a rule can have, in seconds.
const maxPause = 99999

func (w *Worker) sendsLogins() bool {
	to := w.engine.options.Logins
	return to != nil && to.IsSending()
}

// shareLogin sends the current login to the master. A failure from before a restart may have been sent
// already, and must not count twice.
func (w *Worker) shareLogin() {
	k, l := &w.counter, &w.login
	k.sharesLogin = false
	if !w.sendsLogins() || w.event.IsReplay && l.Kind == scenario.Failure {
		return
	}
	w.event.BuildText()
	record := recordWriter(k.record[:0])
	record.verdict(&l.Note)
	record.number(l.productCount)
	record.flag(l.Account != 0)
	s := forwardedEvent{Event: w.event, Rule: l.rule.ID, HasRule: true, Delay: l.Delay}
	k.record = s.appendTo(record)
	w.engine.options.Logins.Send(k.record)
}

// verdict writes the parts of a note that don't follow from its event.
func (w *recordWriter) verdict(n *scenario.Note) {
	w.number(int(n.Kind))
	w.number(int(n.Pause))
	w.flag(n.IsSlow)
	w.flag(n.IsEcho)
	w.number(len(n.OtherHosts))
	for _, host := range n.OtherHosts {
		w.hash(host)
	}
}

func (r *recordReader) verdict() scenario.Note {
	kind := r.number()
	if kind < 0 || kind >= int(scenario.KindCount) {
		r.fail()
	}
	n := scenario.Note{Kind: scenario.Kind(kind)}
	n.Pause = int64(min(max(r.number(), 0), maxPause))
	n.IsSlow = r.flag()
	n.IsEcho = r.flag()
	for range min(r.length(), scenario.MaxHosts) {
		n.OtherHosts = append(n.OtherHosts, r.hash())
	}
	return n
}

// CountLogin is like Count for a record of a LoginSender. If the login belongs to a reported attack,
// answer is a record for the worker's Learn.
func (c *Correlator) CountLogin(record []byte, skew time.Duration) (e *event.Event, v event.Verdict, answer []byte, err error) {
	r := recordReader{rest: record}
	sent := r.verdict()
	productCount := r.number()
	hasAccount := r.flag()
	s, err := parseForwarded(r.rest)
	if err != nil {
		return nil, v, nil, err
	}

	w, l := c.worker, &c.worker.login
	c.begin(&s, skew)
	defer w.endCounting()
	found := w.rules.byID[s.Rule]
	if found == nil || found.Login == rule.NoLogin || w.rules.scenarios.roots == nil || !w.beginLogin(found) {
		return s.Event, v, nil, nil
	}
	if sent.Kind.IsReport() || sent.Kind == scenario.BreakIn { // the worker has raised the alert
		l.Kind = sent.Kind
		l.Pause = sent.Pause
		l.IsSlow = sent.IsSlow
		l.OtherHosts = sent.OtherHosts
		if !hasAccount {
			l.Account = 0
		}
		w.noteLogin(notRemembered)
		return s.Event, v, nil, nil
	}

	l.productCount = productCount
	if fired := w.escalate(found); fired == found {
		w.noteLogin(notRemembered)
	} else {
		w.parent = nil // the worker has raised the alert of the login itself
		v = w.settle(fired)
	}
	return s.Event, v, w.answerLogin(skew), nil
}

// answerLogin returns a record about the reported attack to which the current failure belongs, or nil.
func (w *Worker) answerLogin(skew time.Duration) []byte {
	l := &w.login
	w.lockGlobal()
	here, elsewhere := w.engine.memories.logins.Client(l.Client).Reported(&l.Note)
	report := cmp.Or(here, elsewhere)
	if report == nil || report.Kind == scenario.Excuse {
		return nil
	}
	address, _ := w.event.Static.Get(event.SrcIP)
	if l.rule.Login != rule.FailedLogin || l.Client != w.addressKey(address) {
		return nil
	}
	var record recordWriter
	answer := scenario.Note{Kind: scenario.Hearsay, Pause: report.Pause, IsSlow: report.IsSlow, IsEcho: report.IsEcho}
	if here != nil {
		answer.Host = l.Host
	}
	record.verdict(&answer)
	record.hash(answer.Host)
	record.number(int(l.Time - int64(skew.Seconds())))
	record.number(int(l.Delay))
	record.texts(address)
	return record
}

// Learn notes an answer of the master's CountLogin.
func (c *Correlator) Learn(answer []byte) error {
	r := recordReader{rest: answer}
	w := c.worker
	n := r.verdict()
	n.Host = r.hash()
	n.Time = int64(r.number())
	n.Delay = r.delay()
	n.Client = w.addressKey(r.text())
	if r.err != nil || n.Kind != scenario.Hearsay {
		return errForwarded
	}
	w.lockGlobal()
	defer w.unlockGlobal()
	known, _ := w.engine.memories.logins.Client(n.Client).Reported(&n)
	if known == nil || known.IsSlow && !n.IsSlow {
		w.addLogin(&n)
	}
	return nil
}

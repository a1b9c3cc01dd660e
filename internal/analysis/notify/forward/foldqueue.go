package forward

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/platform/jsontext"
)

const (
	smallBacklog   = 20       // up to this many waiting alerts each get a message
	maxMessages    = 1000     // beyond this, a message covers several agents, and then several rules
	maxSampleBytes = 16 << 10 // of the alert that a message in a larger backlog keeps
	maxAgentID     = 16       // bytes
	maxLevel       = 16
)

// Fold describes the alike alerts that share a message.
type Fold struct {
	Count   int       `json:"count"`
	Level   int       `json:"level"`
	RuleID  int       `json:"rule,omitempty"`   // 0 if they have several rules
	AgentID string    `json:"agent,omitempty"`  // "" if they have several agents or devices
	Device  uint64    `json:"device,omitempty"` // see deviceOf
	First   time.Time `json:"first"`
	Last    time.Time `json:"last"`

	// Noise is set if the alerts are bots' noise. Level is then the highest one.
	Noise *Noise `json:"noise,omitempty"`

	// ShowsLater is set if the message shows a later alert, because the first was refused.
	ShowsLater bool `json:"-"`
}

// foldOf returns the Fold of one alert.
func foldOf(a *Alert) Fold {
	return Fold{
		Count:   1,
		Level:   min(a.Level, maxLevel),
		RuleID:  a.RuleID,
		First:   a.Time,
		Last:    a.Time,
		AgentID: strings.Clone(Shorten(a.agentID, maxAgentID)), // a substring would keep the whole record in memory
		Device:  deviceOf(a),
	}
}

// deviceOf returns a hash that tells syslog devices apart, which all have the node's agent id. It
// returns 0 for an agent's alert.
func deviceOf(a *Alert) uint64 {
	if a.agentID != event.NodeID {
		return 0
	}
	return hashOf(a.Location, a.hostname)
}

// merge adds alerts. It leaves the level as it is.
func (f *Fold) merge(other *Fold) {
	f.Count += other.Count
	if f.RuleID != other.RuleID {
		f.RuleID = 0
	}
	if f.AgentID != other.AgentID || f.Device != other.Device {
		f.AgentID = ""
		f.Device = 0
	}
	if other.First.Before(f.First) {
		f.First = other.First
	}
	if other.Last.After(f.Last) {
		f.Last = other.Last
	}
}

// message is one waiting delivery. Its exported fields are saved.
type message struct {
	Fold
	At       position `json:"at"`               // position of the first alert
	IsHealth bool     `json:"health,omitempty"` // that alert is about the cluster

	sample    *Alert  // the first alert; nil if its file is gone
	latest    *Alert  // the newest alert of at most maxSampleBytes, or nil
	problem   Problem // that of the first alert
	isRefused bool
	strikes   int // refusals since the destination has accepted another message in between
}

// alert returns the argument for Send.
func (m *message) alert() *Alert {
	a := m.sample
	if m.ShowsLater {
		a = m.latest
	}
	if a == nil || a.Withheld {
		a = m.notice()
	}
	if m.Count > 1 || m.Noise != nil {
		a.Fold = new(m.Fold)
	}
	return a
}

func (m *message) isEcho() bool { return m.Count == 1 && m.alert().isEcho() }

// notice returns an alert without any of an agent's text.
func (m *message) notice() *Alert {
	const format = `{"timestamp":%q,"rule":{"level":%d,"id":"%d","description":"The text was refused or is gone; follow the link."},"agent":{"id":%s}}`
	record := fmt.Sprintf(format, m.First.Format(jsonTime), m.Level, m.RuleID, jsontext.AppendUTF8(nil, m.AgentID))
	a, _ := JSON.Parse(record) // it is valid
	return a
}

// keep makes a the message's sample. If the backlog is large, it shortens a long alert.
func (m *message) keep(a *Alert, backlog int) {
	m.sample = a
	m.problem = a.Problem()
	if backlog <= smallBacklog || len(a.Record) <= maxSampleBytes {
		return
	}
	a = a.Masked() // a secret that is cut off might not be recognised later
	shortened := a.JSON(maxSampleBytes)
	m.sample, _ = JSON.Parse(string(shortened))
	if m.sample != nil {
		m.sample.File = a.File
		m.sample.Offset = a.Offset
		m.sample.CutTo = a.CutTo
	}
}

// breadth says which alerts of one level share a message.
type breadth int

const (
	byRuleAndAgent breadth = iota
	byRule
	byLevel
	byLevelWithHealth // also the alerts about problems
)

// foldKey is equal for the alerts that share a message.
type foldKey struct {
	level, rule int
	agent       string
	device      uint64
	alone       position // set for an alert that shares no message
}

// foldQueue holds the backlog of a destination in the mode Folded. The zero value is empty.
type foldQueue struct {
	messages []*message           // in the order of their first alerts
	byKey    map[foldKey]*message // nil until the backlog exceeds smallBacklog
	breadths [maxLevel + 1]breadth
}

func (q *foldQueue) keyOf(m *message) foldKey {
	switch b := q.breadths[m.Level]; {
	case m.IsHealth && b != byLevelWithHealth: // one rule covers many problems, and their beginnings and ends must stay in order
		return foldKey{alone: m.At}
	case b >= byLevel:
		return foldKey{level: m.Level}
	case b == byRule:
		return foldKey{level: m.Level, rule: m.RuleID}
	}
	return foldKey{level: m.Level, rule: m.RuleID, agent: m.AgentID, device: m.Device}
}

// add queues an alert.
func (q *foldQueue) add(a *Alert) {
	m := &message{Fold: foldOf(a), At: a.start, IsHealth: a.HealthField("state") != "" || a.Problem().Key != ""}
	if len(a.Record) <= maxSampleBytes {
		m.latest = a
	}
	if q.insert(m) {
		m.keep(a, len(q.messages))
	}
	if q.byKey == nil && len(q.messages) > smallBacklog {
		q.refold()
	}
	for len(q.messages) > maxMessages {
		q.breadths[q.fullestLevel()]++
		q.refold()
	}
}

// insert appends m and reports true, or merges it into an alike message.
func (q *foldQueue) insert(m *message) bool {
	if q.byKey != nil {
		key := q.keyOf(m)
		if alike := q.byKey[key]; alike != nil {
			alike.merge(&m.Fold)
			alike.latest = cmp.Or(m.latest, alike.latest)
			return false
		}
		q.byKey[key] = m
	}
	q.messages = append(q.messages, m)
	return true
}

// refold merges the alike messages. From then on, add does so too.
func (q *foldQueue) refold() {
	messages := q.messages
	q.messages = nil
	q.byKey = map[foldKey]*message{}
	for _, m := range messages {
		q.insert(m)
	}
}

func (q *foldQueue) fullestLevel() int {
	counts := make([]int, maxLevel+1)
	for _, m := range q.messages {
		counts[m.Level]++
	}
	return slices.Index(counts, slices.Max(counts))
}

func (q *foldQueue) remove(m *message) {
	delete(q.byKey, q.keyOf(m))
	q.messages = slices.DeleteFunc(q.messages, func(other *message) bool { return other == m })
	if !slices.ContainsFunc(q.messages, func(other *message) bool { return other.Level == m.Level }) {
		q.breadths[m.Level] = byRuleAndAgent
	}
}

// filter returns the messages for which has is true.
func (q *foldQueue) filter(has func(*message) bool) []*message {
	return slices.DeleteFunc(slices.Clone(q.messages), func(m *message) bool { return !has(m) })
}

// inTurn returns the messages that may be sent now. The end of a problem waits for its beginning.
func (q *foldQueue) inTurn() []*message {
	waiting := map[string]bool{}
	return q.filter(func(m *message) bool {
		if m.problem.Key != "" && !m.problem.HasEnded {
			waiting[m.problem.Key] = true
		}
		return !m.problem.HasEnded || !waiting[m.problem.Key]
	})
}

// mostUrgent returns the oldest message of the highest level, or nil. Within that level, a rule
// that many agents have raised comes last.
func mostUrgent(messages []*message) *message {
	if len(messages) == 0 {
		return nil
	}
	perRule := map[int]int{}
	for _, m := range messages {
		if !m.IsHealth {
			perRule[m.RuleID]++
		}
	}
	crowd := func(m *message) int { return max(perRule[m.RuleID], smallBacklog) }
	return slices.MinFunc(messages, func(a, b *message) int { return cmp.Or(b.Level-a.Level, crowd(a)-crowd(b)) })
}

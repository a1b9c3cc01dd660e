package coveragewatch

import (
	"encoding/json"

	"testudo/internal/analysis/coverage"
	"testudo/internal/analysis/coverage/eventtype"
	"testudo/internal/api/functions/agentapi"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/ledger"
)

// saveStep is how many seconds a record's times may advance before it is saved again.
const saveStep = 6 * 3600

// record is what the master knows about one agent. Its times are in Unix seconds.
type record struct {
	Version int `json:"version"`

	// These tell the holders of a reused id apart.
	Name  agent.NameHash `json:"name"`
	Added int64          `json:"added"`

	Since   int64           `json:"since,omitempty"`   // when the watch began; 0 while there is none
	Watched int64           `json:"watched,omitempty"` // the agent's last contact during the watch
	Times   eventtype.Times `json:"times"`
}

// isWorthSaving reports whether r says more than its saved version.
func (r *record) isWorthSaving(saved *record) bool {
	if r.Name != saved.Name || r.Added != saved.Added || r.Since != saved.Since || r.Watched-saved.Watched >= saveStep {
		return true
	}
	for i, at := range r.Times {
		before := saved.Times[i]
		if (at == 0) != (before == 0) || at < before || at-before >= saveStep {
			return true
		}
	}
	return false
}

// predates reports whether the record ends before a later enrolment. Another date alone proves no new agent:
// each node dates a key that has no date by itself, so the dates differ after a failover.
func (r *record) predates(enrolled int64) bool {
	return enrolled != r.Added && enrolled >= max(r.Watched, r.Times.Last(r.Times.Set()))
}

// watch notes an agent's last contact with a node that keeps a table. started is the start of the master.
func (r *record) watch(h *agentapi.Host, now, started int64) {
	contact := h.KeepAlive.Unix()
	if h.IsActive {
		contact = now
	}
	if contact > now+eventtype.Slack { // the clock has been set back since
		return
	}
	isNew := r.Since == 0 && (contact >= started || r.Times.Set() != 0)
	isBack := r.Since != 0 && contact-r.Watched > eventtype.Week
	if isNew || isBack {
		r.Since = now
	}
	if r.Since != 0 {
		r.Watched = max(r.Watched, contact, r.Since)
	}
}

// tracker holds the records of the present agents.
type tracker struct {
	started int64
	records map[agent.ID]*record
	saved   map[agent.ID]record
}

func newTracker(stored ledger.Records, started int64) *tracker {
	t := &tracker{started: started, records: map[agent.ID]*record{}, saved: map[agent.ID]record{}}
	for key, r := range ledger.DecodeJSON[record](stored) {
		if id, err := agent.ParseID(key); err == nil {
			t.records[id] = &r
			t.saved[id] = r
		}
	}
	return t
}

// update adds a survey, and forgets the agents that it lacks.
func (t *tracker) update(s *survey) {
	present := make(map[agent.ID]*record, len(s.hosts))
	for i := range s.hosts {
		present[s.hosts[i].ID] = t.recordOf(&s.hosts[i], s.now)
	}
	t.records = present
	for _, rows := range s.rows {
		for i := range rows {
			t.merge(&rows[i], s.now)
		}
	}
	for i := range s.hosts {
		h := &s.hosts[i]
		r := t.records[h.ID]
		switch keepsNoTable, isLacking := s.lacking[h.Node]; {
		case keepsNoTable:
			r.Since, r.Watched = 0, 0
		case !isLacking && h.HasConnected:
			r.watch(h, s.now, t.started)
		}
	}
}

// recordOf returns the record of an agent, without its expired times.
func (t *tracker) recordOf(h *agentapi.Host, now int64) *record {
	r := t.records[h.ID]
	name := agent.HashName(h.Name)
	if r == nil || r.Name != name || r.predates(h.Added) {
		return &record{Version: version, Name: name, Added: h.Added}
	}
	if r.Watched > now+eventtype.Slack { // the clock has been set back, so the latest times are lost
		r.Since, r.Watched = 0, 0
	}
	r.Times.Expire(now)
	return r
}

// merge adds a node's row to its agent's record, unless it is about an earlier holder of the id.
func (t *tracker) merge(row *eventtype.Row, now int64) {
	r := t.records[row.ID]
	if r == nil || r.Name != row.Name {
		return
	}
	row.Times.Expire(now)
	if r.Added <= now { // else a wrong clock has dated the enrolment
		row.Times.Keep(r.Added, now+eventtype.Slack)
	}
	r.Times.Merge(&row.Times)
}

// save passes the changes that are worth saving to commit.
func (t *tracker) save(commit func(ledger.Records) error) error {
	changes := ledger.Records{}
	var changed []agent.ID
	for id, r := range t.records {
		saved, isSaved := t.saved[id]
		isEmpty := r.Since == 0 && r.Times.Set() == 0
		if isSaved && r.isWorthSaving(&saved) || !isSaved && !isEmpty {
			changes[id.String()], _ = json.Marshal(r) // it can't fail
			changed = append(changed, id)
		}
	}
	for id := range t.saved {
		if t.records[id] == nil {
			changes[id.String()] = nil
			changed = append(changed, id)
		}
	}
	if len(changes) == 0 {
		return nil
	}
	if err := commit(changes); err != nil {
		return err
	}
	for _, id := range changed {
		delete(t.saved, id)
		if r := t.records[id]; r != nil {
			t.saved[id] = *r
		}
	}
	return nil
}

// agents returns the facts about a survey's agents, after update. No watch counts from before lostUntil.
func (t *tracker) agents(s *survey, lostUntil int64) []coverage.Agent {
	agents := make([]coverage.Agent, len(s.hosts))
	for i := range s.hosts {
		h := &s.hosts[i]
		r := t.records[h.ID]
		a := &agents[i]
		*a = coverage.Agent{ID: h.ID, Name: h.Name, Groups: h.Groups, Times: r.Times}
		a.Platform, a.System = systemOf(h)
		a.Unknown = s.whyUnknown(h, r, a.Platform)
		if r.Since != 0 {
			a.Since = max(r.Since, lostUntil)
		}
	}
	return agents
}

func (s *survey) whyUnknown(h *agentapi.Host, r *record, platform eventtype.Platform) string {
	_, isLacking := s.lacking[h.Node]
	switch {
	case !h.HasConnected:
		return "the agent has never connected"
	case isLacking:
		return "the agent's node, " + h.Node + ", can't say what arrives"
	case !h.IsActive && s.now-h.KeepAlive.Unix() > eventtype.Week:
		return "the agent has been away for more than a week"
	case platform == "":
		return "the agent hasn't named its system"
	case r.Since == 0:
		return "the agent hasn't connected since the watch began"
	}
	return ""
}

// systemOf returns a host's platform, and the argument of "testudo agents setup" for it.
func systemOf(h *agentapi.Host) (_ eventtype.Platform, system string) {
	switch h.Platform {
	case "windows":
		return eventtype.Windows, "windows"
	case "darwin":
		return eventtype.MacOS, "macos"
	case "debian", "ubuntu", "raspbian", "linuxmint", "kali", "pop":
		return eventtype.Linux, "debian"
	case "rhel", "centos", "fedora", "rocky", "almalinux", "amzn", "ol", "sles", "opensuse", "opensuse-leap", "opensuse-tumbleweed":
		return eventtype.Linux, "rpm"
	}
	switch {
	case h.IsLinux:
		return eventtype.Linux, "SYSTEM"
	case h.Platform != "":
		return eventtype.Unix, "SYSTEM"
	}
	return "", ""
}

package posture

import (
	"encoding/json"
	"errors"
	"time"

	"testudo/internal/api/call/rbac"
	"testudo/internal/api/functions/fleetapi"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/ledger"
)

// totals returns the figures of the survey.
func (v *survey) totals(now time.Time) Totals {
	reading := func(f *Figure, missingHosts int) Reading {
		return Reading{Value: f.Value, IsUnknown: f.Failure != "", HasFault: len(f.Gaps) > 0, Missing: missingHosts}
	}
	return Totals{
		Taken:     now,
		Exploited: reading(&v.Exploited.Figure, v.Exploited.Unscanned),
		Checks:    reading(&v.Checks.Figure, v.Checks.Unchecked),
		Sight:     reading(&v.Sight.Figure, 0),
	}
}

// addTrends gives each figure the recorded days, and ends its trend with the present value.
func (v *survey) addTrends(records ledger.Records, now time.Time) {
	scope := v.scope()
	for ago := Days - 1; ago > 0; ago-- {
		key := keyOf(now.AddDate(0, 0, -ago))
		var t Totals
		if json.Unmarshal(records[key], &t) == nil {
			v.addPoints(ago, scope.narrow(t, records[key+rowsSuffix]))
		}
	}
	v.addPoints(0, v.totals(now))
}

func (v *survey) addPoints(daysAgo int, t Totals) {
	v.Exploited.addPoint(daysAgo, t.Exploited)
	v.Checks.addPoint(daysAgo, t.Checks)
	v.Sight.addPoint(daysAgo, t.Sight)
}

func (f *Figure) addPoint(daysAgo int, r Reading) {
	if f.Trend == nil {
		f.Trend = []Point{}
	}
	if !r.IsUnknown && !f.IsDenied {
		f.Trend = append(f.Trend, Point{daysAgo, r.Value, r.HasFault || r.Missing > 0})
	}
}

// agentSet holds the agents that a user may read with one permission, each with the hash of its name.
// It is nil if the user may read all, even removed ones.
type agentSet map[agent.ID]agent.NameHash

// scope holds the agents that a user may see in each figure.
type scope struct{ exploited, checks, sight agentSet }

func (v *survey) scope() scope {
	allowed := func(p rbac.Permissions, action string) agentSet {
		if p.AllowsAll(action, agentResource) {
			return nil
		}
		agents := agentSet{}
		for id, a := range v.agents {
			if p.AllowsAgent(action, id.String(), a.Groups, false) {
				agents[id] = agent.HashName(a.Name)
			}
		}
		return agents
	}
	p := v.call.Permissions
	return scope{allowed(fleetapi.ForFindings(p), readFindings), allowed(p, readChecks), allowed(p, readAgents)}
}

func (s agentSet) has(row hostRow) bool {
	id := agent.ID(row[idColumn])
	name, isAllowed := s[id]
	return isAllowed && (id == agent.Manager || name == agent.NameHash(row[nameColumn])) // 000 stands for all devices
}

// narrow returns the user's share of a day's totals. rows is the day's stored hostRows.
func (s scope) narrow(all Totals, rows []byte) Totals {
	if s.exploited == nil && s.checks == nil && s.sight == nil {
		return all
	}
	day, _ := decodeRows(rows) // without rows, the user has no share
	cves := map[string]bool{}
	all.Exploited = s.exploited.sum(all.Exploited, day, unscanned, func(row hostRow) int {
		known := len(cves)
		for _, cve := range day.CVESets[row[cveColumn]] {
			cves[cve] = true
		}
		return len(cves) - known
	})
	all.Checks = s.checks.sum(all.Checks, day, unchecked, func(row hostRow) int { return int(row[failedColumn]) })
	all.Sight = s.sight.sum(all.Sight, day, 0, func(row hostRow) int { return min(int(row[stateColumn]), 1) })
	return all
}

// sum returns the reading for the allowed hosts. It is unknown if none of them existed on that day.
func (s agentSet) sum(all Reading, day hostRows, lack uint32, share func(hostRow) int) Reading {
	if s == nil || all.IsUnknown {
		return all
	}
	own := Reading{IsUnknown: true, HasFault: all.HasFault}
	for _, row := range day.Rows {
		if s.has(row) {
			own.IsUnknown = false
			own.Value += share(row)
			own.Missing += min(int(row[lackColumn]&lack), 1)
		}
	}
	return own
}

func decodeRows(value []byte) (day hostRows, _ error) {
	if err := json.Unmarshal(value, &day); err != nil {
		return hostRows{}, err
	}
	for _, row := range day.Rows {
		if int(row[cveColumn]) >= len(day.CVESets) {
			return hostRows{}, errors.New("a host has an unknown set of CVEs")
		}
	}
	return day, nil
}

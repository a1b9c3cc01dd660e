package webui

import (
	"strings"
	"testing"
	"time"

	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/posture"
)

// safeFirm returns the state of a firm that has nothing to do, apart from its failing checks.
func safeFirm() safety {
	hosts := &posture.Summary{Watched: 200}
	hosts.Checks.Value = 12
	return safety{new(openAlerts), postureAnswer{Summary: hosts}, &clusterLine{verdict: verdict{Tone: good}}, checklist{}}
}

func TestSafety_IsGreenOnlyWithoutAnyConcern(t *testing.T) {
	named := []posture.Host{{Name: "web-01"}, {Name: "web-02"}}
	for want, change := range map[string]func(*safety){
		"good Nothing needs you.": func(*safety) {},
		"bad web-01 and db-01 need you now.": func(s *safety) {
			s.open.rows, s.open.highRows, s.open.highHosts = 1, 1, []string{"web-01", "db-01"}
			s.cluster.verdict = verdict{Tone: bad, Title: "worker1 is down."}
		},
		"bad 4 hosts need you now.": func(s *safety) { s.open.rows, s.open.highRows, s.open.highHosts = 1, 1, strings.Fields("a b c d") },
		"bad The cluster works only in part.": func(s *safety) {
			s.cluster.verdict = verdict{Tone: bad, Title: "The cluster works only in part. One thing needs attention."}
		},
		"warn web-01 and web-02 need patching.": func(s *safety) {
			s.hosts.Exploited.Value, s.hosts.Exploited.Hosts, s.hosts.Exploited.First = 1, 2, named
		},
		"warn web-01 is silent.": func(s *safety) { s.hosts.Sight.Disconnected, s.hosts.Sight.Blind, s.hosts.Sight.First = 1, 1, named },
		"warn gate has open alerts of medium level.": func(s *safety) {
			s.open.rows, s.open.otherHosts = 1, []string{"gate"}
		},
		"warn The inbox has 9 open rows.":   func(s *safety) { s.open.rows = 9 },
		"warn 3 hosts have blind spots.":    func(s *safety) { s.hosts.Sight.Blind = 3 },
		"warn Anyone can enrol an agent.":   func(s *safety) { s.cluster.exposed = []string{"worker1"} },
		"warn The cluster needs attention.": func(s *safety) { s.cluster.Tone = warn },

		"off Nothing is known about 1 host.":                      func(s *safety) { s.hosts.Sight.Unknown = 1 },
		"off 1 host isn’t fully scanned for vulnerabilities.":     func(s *safety) { s.hosts.Exploited.PartlyScanned = 1 },
		"off 200 hosts aren’t fully scanned for vulnerabilities.": func(s *safety) { s.hosts.Exploited.Unscanned = 200 },
		"off You may not see vulnerabilities.":                    func(s *safety) { s.hosts.Exploited.IsDenied = true },
		"off Some figures are incomplete.":                        func(s *safety) { s.hosts.Exploited.Gaps = []string{"A feed is outdated."} },
		"off Some alerts can’t be seen.":                          func(s *safety) { s.open.lacks = []string{"A node is away."} },
		"off The alerts are still being searched.":                func(s *safety) { s.open.isSearching = true },
		"off The state of the hosts is unknown.":                  func(s *safety) { s.hosts.Summary = nil },
		"off The cluster is well, but it watches no host yet.":    func(s *safety) { s.hosts.Watched = 0 },
		"off No host is watched yet.":                             func(s *safety) { s.hosts.Watched, s.cluster.Tone = 0, warn },
	} {
		s := safeFirm()
		change(&s)
		if v := s.verdict(); string(v.Tone)+" "+v.Title != want {
			t.Errorf("got %s %s, want %s", v.Tone, v.Title, want)
		}
	}
}

func TestSafety_ClaimsNothingAboutUnseenAlerts(t *testing.T) {
	s := safeFirm()
	s.hosts.Sight.Blind = 1
	if text := s.verdict().Text; text != "No high alert is open." {
		t.Errorf("got %q", text)
	}
	s.open.since = time.Date(2030, 1, 24, 0, 0, 0, 0, time.UTC)
	if text := s.verdict().Text; text != "No high alert since 24 January 2030 is open. Older ones have left the nodes, and weren’t searched." {
		t.Errorf("got %q", text)
	}
	s.open.lacks = []string{"A node is away."}
	if text := s.verdict().Text; text != "Some alerts can’t be seen." {
		t.Errorf("got %q", text)
	}
}

func TestSafety_CallsOnlyIncidentsSo(t *testing.T) {
	for incidents, want := range map[int]string{1: "Two rows of high alerts are open. The oldest began", 2: "Two incidents are open. The oldest began"} {
		s := safeFirm()
		s.open.rows, s.open.highRows, s.open.incidents = 2, 2, incidents
		if got := s.verdict().Lead; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAlertsCard_LeadsToTheNotesOfItsSearch(t *testing.T) {
	if c := alertsCard(&openAlerts{hasRemarks: true}, nil); c.Tone != good || len(c.Lacks) != 1 || c.Lacks[0].Path != alertsPath {
		t.Errorf("got %+v", c)
	}
}

func TestFigureCard_SaysThatItMayBeTooLow(t *testing.T) {
	for n, want := range map[int]string{0: "None found", 3: "3+"} {
		if c := alertsCard(&openAlerts{alerts: n, lacks: []string{"A node is away."}}, nil); c.Value != want || c.Tone == good {
			t.Errorf("got %s %q, want %q", c.Tone, c.Value, want)
		}
	}
}

func TestFigureTrend_DoesNotCallMissingHostsProgress(t *testing.T) {
	for want, points := range map[string][]posture.Point{
		"The trend begins today":        {{Value: 3}},
		"Down from 9 in 7 days":         {{DaysAgo: 7, Value: 9}, {Value: 3}},
		"Up from 1 in 1 day":            {{DaysAgo: 1, Value: 1}, {Value: 3, IsPartial: true}},
		"It was 9, with all hosts seen": {{DaysAgo: 7, Value: 9}, {Value: 3, IsPartial: true}},
		"Last known 2 days ago":         {{DaysAgo: 2}},
	} {
		if c := figureTrend("CVEs", points); c.Caption != want || len(c.Bars) != posture.Days {
			t.Errorf("got %q with %d bars, want %q", c.Caption, len(c.Bars), want)
		}
	}
}

func TestAlertTrend_SumsFinerBarsByDay(t *testing.T) {
	today := time.Date(2030, 1, 24, 0, 0, 0, 0, time.UTC)
	found := &alertsearch.Result{
		FirstBar: today.Add(-12 * time.Hour), Step: 6 * time.Hour,
		Bars: []alertsearch.Bar{{All: 1}, {All: 2, High: 1}, {All: 4}},
	}
	if days := byDay(found, today); days[1] != (alertsearch.Bar{All: 3, High: 1}) || days[0].All != 4 {
		t.Errorf("got %v", days)
	}
}

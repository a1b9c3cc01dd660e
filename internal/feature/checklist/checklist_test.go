package checklist

import (
	"context"
	"strings"
	"testing"
	"time"

	"testudo/internal/api/functions/destinationapi"
	"testudo/internal/feature/dailybackup"
	"testudo/internal/feature/feedsync"
	"testudo/internal/feature/heartbeat"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/platform/status"
)

// world holds the sources of a Master.
type world struct {
	config.Config
	agents    map[agent.Status]int
	feeds     feedsync.Report
	backup    *dailybackup.Status
	heartbeat *heartbeat.Status

	destinations []destinationapi.Destination
	conditions   status.Conditions
}

// newHome returns the state of a new home.
func newHome() *world {
	w := new(world)
	w.Auth.Present = true
	w.Auth.RemoteEnrollment = true
	return w
}

func (w *world) master() *Master {
	return &Master{
		Settings:  func() *config.Config { return &w.Config },
		Agents:    func(context.Context) (map[agent.Status]int, error) { return w.agents, nil },
		Feeds:     func() feedsync.Report { return w.feeds },
		Backup:    func() *dailybackup.Status { return w.backup },
		Heartbeat: func() *heartbeat.Status { return w.heartbeat },

		Destinations: func(context.Context) ([]destinationapi.Destination, error) { return w.destinations, nil },
		Conditions:   func() status.Conditions { return w.conditions },
	}
}

func (w *world) scan(missing string, downloads ...feedsync.Download) {
	w.feeds = feedsync.Report{Missing: strings.Fields(missing), Downloads: downloads}
	w.feeds.IsScanning = true
}

func (w *world) backUp(s *dailybackup.Status) {
	w.DailyBackup.Store.URL = "s3://backups"
	w.backup = s
}

func (w *world) beat(s *heartbeat.Status) {
	w.Heartbeat.URLFile = "etc/heartbeat.url"
	w.heartbeat = s
}

func TestItems_AreDoneOnlyIfTheyWork(t *testing.T) {
	saved := dailybackup.Saved{URL: "s3://backups/1"}
	tested := destinationapi.Destination{ID: "integration ops", Tested: time.Now()}
	for _, c := range []struct {
		item   string
		state  State
		detail string
		change func(*world)
	}{
		{"enrolment", Done, "password", func(w *world) { w.Auth.UsePassword = true }},
		{"enrolment", Done, "certificate", func(w *world) { w.Auth.AgentCA = "etc/ca.pem" }},
		{"enrolment", Done, "closed", func(w *world) { w.Auth.RemoteEnrollment = false }},

		{"agent", Waiting, "none has connected", func(w *world) { w.agents = map[agent.Status]int{agent.NeverConnected: 1} }},
		{"agent", Done, "", func(w *world) { w.agents = map[agent.Status]int{agent.Disconnected: 1} }},

		{"destination", ToDo, "passed a test", func(w *world) { w.destinations = []destinationapi.Destination{{ID: "integration ops"}} }},
		{"destination", Done, "", func(w *world) { w.destinations = []destinationapi.Destination{{ID: "mail"}, tested} }},
		{"destination", Failing, "groups of agents are gone", func(w *world) {
			w.destinations = []destinationapi.Destination{{Tested: tested.Tested, GetsNothing: true}}
		}},
		{"destination", Failing, "status 410", func(w *world) {
			w.destinations = []destinationapi.Destination{tested}
			w.conditions = status.Conditions{{Name: "alerts-undelivered:integration ops", Detail: "status 410"}}
		}},

		{"feeds", Waiting, "No agent needs", func(w *world) { w.scan("") }},
		{"feeds", Waiting, "downloading debian", func(w *world) { w.scan("debian", feedsync.Download{IsPending: true}) }},
		{"feeds", Failing, "status 404", func(w *world) { w.scan("debian", feedsync.Download{Error: "status 404"}) }},
		{"feeds", Failing, "downloads are off", func(w *world) { w.scan("debian") }},
		{"feeds", Done, "", func(w *world) {
			w.scan("")
			w.feeds.Feeds = []feedsync.Feed{{Name: "kev"}}
		}},

		{"retention", ToDo, "Alerts have no limit", func(w *world) { w.Testudo.Retention.ArchiveDays = 7 }},
		{"retention", ToDo, "archives have no limit", func(w *world) {
			w.Testudo.Retention.AlertDays = 90
			w.Analysis.JSONArchives = true
		}},
		{"retention", Done, "", func(w *world) { w.Testudo.Retention.AlertDays = 90 }},
		{"retention", Done, "", func(w *world) { w.Testudo.Retention.MaxSize = "70%" }},

		{"backup", Waiting, "first backup", func(w *world) { w.backUp(nil) }},
		{"backup", Waiting, "first backup", func(w *world) { w.backUp(&dailybackup.Status{Time: "03:30"}) }},
		{"backup", Waiting, "is at 03:30", func(w *world) { w.backUp(&dailybackup.Status{Time: "03:30", AwaitsTime: true}) }},
		{"backup", Failing, "access denied", func(w *world) { w.backUp(&dailybackup.Status{Last: saved, Error: "access denied"}) }},
		{"backup", Done, "", func(w *world) { w.backUp(&dailybackup.Status{Last: saved}) }},

		{"heartbeat", Waiting, "first call", func(w *world) { w.beat(new(heartbeat.Status)) }},
		{"heartbeat", Failing, "status 403", func(w *world) { w.beat(&heartbeat.Status{Error: "status 403"}) }},
		{"heartbeat", Failing, "no room", func(w *world) { w.beat(&heartbeat.Status{Last: time.Now(), HeldBack: "its disk has no room"}) }},
		{"heartbeat", Done, "", func(w *world) { w.beat(&heartbeat.Status{Last: time.Now()}) }},
	} {
		w := newHome()
		for service := range w.Testudo.Services.Choice {
			w.Testudo.Services.Choice[service] = config.Embedded
		}
		c.change(w)
		for _, s := range steps {
			want, wantDetail := ToDo, ""
			if s.name == c.item {
				want, wantDetail = c.state, c.detail
			}
			if state, detail := s.judge(w.master(), t.Context()); state != want || !strings.Contains(detail, wantDetail) {
				t.Errorf("with %s %s: %s is %s %q, want %s %q", c.item, c.state, s.name, state, detail, want, wantDetail)
			}
		}
	}
}

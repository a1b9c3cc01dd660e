package checklist

import (
	"context"
	"slices"
	"strings"

	"testudo/internal/feature/feedsync"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/platform/status"
)

// This file judges the items. A detail is for someone without a shell, so it names no file and no command.

func (m *Master) enrolment(context.Context) (State, string) {
	cfg := m.Settings()
	isClosed := !cfg.Auth.Present || cfg.Auth.Disabled || !cfg.Auth.RemoteEnrollment
	switch {
	case isClosed:
		return Done, "Enrolment is closed."
	case cfg.Auth.UsePassword:
		return Done, "New agents need the password."
	case cfg.Auth.AgentCA != "":
		return Done, "New agents need a certificate."
	case cfg.IsEnrolmentOpen() && !cfg.IsEnrolmentExposed():
		return ToDo, "Only programs on the master's own machine reach its enrolment port."
	}
	return ToDo, ""
}

func (m *Master) firstAgent(ctx context.Context) (State, string) {
	counts, err := m.Agents(ctx)
	switch {
	case err != nil:
		return Waiting, "The agents can't be counted at present: " + err.Error() + "."
	case counts[agent.Active]+counts[agent.Disconnected] > 0:
		return Done, ""
	case counts[agent.NeverConnected]+counts[agent.Pending] > 0:
		return Waiting, "An agent is enrolled, but none has connected yet."
	}
	return ToDo, ""
}

// undelivered begins the name of the condition of a destination that fails.
const undelivered = "alerts-undelivered:"

func (m *Master) destination(ctx context.Context) (State, string) {
	all, err := m.Destinations(ctx)
	if len(all) == 0 {
		return ToDo, ""
	}
	if err != nil {
		return Waiting, "The tests of destinations are unknown at present."
	}
	state, detail := ToDo, "No destination has passed a test with its present settings."
	conditions := m.Conditions()
	for _, d := range all {
		if d.Tested.IsZero() {
			continue
		}
		if d.GetsNothing {
			state, detail = Failing, d.Name+" gets no alerts, because its groups of agents are gone."
			continue
		}
		failure := slices.IndexFunc(conditions, func(c status.Condition) bool { return c.Name == undelivered+d.ID })
		if failure < 0 {
			return Done, ""
		}
		state, detail = Failing, conditions[failure].Detail
	}
	return state, detail
}

// feeds doesn't mind a feed's age, which has a health condition.
func (m *Master) feeds(context.Context) (State, string) {
	report := m.Feeds()
	if report.IsLeftToWazuh() {
		return Done, "Wazuh's scanner runs, with feeds of its own."
	}
	if !report.IsScanning {
		return ToDo, ""
	}
	missing := strings.Join(report.Missing, ", ")
	failed := slices.IndexFunc(report.Downloads, func(d feedsync.Download) bool { return d.Error != "" && !d.IsPending })
	switch {
	case missing == "" && len(report.Feeds) > 0:
		return Done, ""
	case missing == "":
		return Waiting, "No agent needs a feed yet. The master downloads one when an agent with a supported system connects."
	case failed >= 0:
		d := report.Downloads[failed]
		return Failing, "The feed " + d.Subject() + " can't be downloaded from " + d.Server + ": " + d.Error + "."
	case report.IsDownloading():
		return Waiting, "The master is downloading " + missing + "."
	case len(report.Downloads) == 0:
		return Failing, "Your agents need " + missing + ", but downloads are off."
	}
	return Failing, "The master lacks " + missing + ", which your agents need."
}

func (m *Master) retention(context.Context) (State, string) {
	cfg := m.Settings()
	r := cfg.Testudo.Retention
	keepsEvents := cfg.Analysis.TextArchives || cfg.Analysis.JSONArchives
	switch {
	case r.Limits() == nil:
		return ToDo, ""
	case !cfg.Runs(config.MonitorService):
		return Failing, "Nothing is deleted, because old logs are left to " + config.MonitorService.Daemon() + "."
	case r.MaxSize.IsSet():
		return Done, ""
	case r.AlertDays == 0:
		return ToDo, "Alerts have no limit yet."
	case keepsEvents && r.ArchiveDays == 0 && !r.ArchiveSize.IsSet():
		return ToDo, "All events are kept, and their archives have no limit yet."
	}
	return Done, ""
}

func (m *Master) backup(context.Context) (State, string) {
	if !m.Settings().DailyBackup.IsUsed() {
		return ToDo, ""
	}
	st := m.Backup()
	switch {
	case st != nil && st.Error != "":
		return Failing, "The backup fails: " + st.Error + "."
	case st != nil && st.Last.URL == "" && st.AwaitsTime:
		return Waiting, "The next backup is at " + st.Time + ", by the master's clock. " +
			"A restored master waits until then, so that an old state doesn't become the newest backup at once."
	case st == nil || st.Last.URL == "":
		return Waiting, "This master hasn't finished its first backup yet."
	case st.Last.IsLocal:
		return Done, "The backup is on the master's own disk, and would be lost with it."
	}
	return Done, ""
}

func (m *Master) heartbeat(context.Context) (State, string) {
	if !m.Settings().Heartbeat.IsUsed() {
		return ToDo, ""
	}
	st := m.Heartbeat()
	switch {
	case st != nil && st.HeldBack != "":
		return Failing, st.Explain().Text
	case st == nil || st.Last.IsZero() && st.Error == "":
		return Waiting, "The master's first call hasn't ended yet."
	case st.Error != "":
		return Failing, st.Explain().Text
	}
	return Done, "The calls reach " + st.Server + "."
}

package health

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"testudo/internal/cluster/exchange/filesync"
	"testudo/internal/cluster/exchange/nodeinfo"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/diskwatch"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// This file holds the master's report on a connected worker.

// reportConnected reports on a connected worker.
func (m *Master) reportConnected(registry Registry, w member.Member, verdict clockVerdict) Report {
	r := Report{Node: w.Name, ToldBy: m.name, State: Well, Since: optionalTime(w.Connected), Auth: AuthOf(w.Identity != nil)}
	r.add(Finding{Severity: Note, Text: fmt.Sprintf("It is connected from %s.", w.Address), Since: optionalTime(w.Connected)})
	r.addClock(verdict)
	progress, ok := diskwatch.Call(m.cfg.Cluster.Disks, &m.progressGuard, diskwatch.Moment, func() []Finding {
		return m.progressOf(w)
	})
	if !ok {
		r.isSyncUnknown = true
		r.add(Finding{Severity: Note, Text: "Whether it is in sync is unknown while the master's disk doesn't answer."})
	}
	for _, f := range progress {
		r.add(f)
	}
	m.addRefusals(&r, registry, w.Name)
	conditions := m.cfg.Health.All()
	names := make([]string, len(conditions))
	for i, c := range conditions {
		names[i] = c.Name
	}
	if len(names) > 0 {
		r.Findings = append(r.Findings, Finding{
			Severity: Note, Text: fmt.Sprintf("The master has conditions that may affect it: %s.", strings.Join(names, ", ")),
			Remedy: fmt.Sprintf("See 'testudo doctor %s'.", m.name),
		})
	}
	return r.summarisedAsConnected()
}

// progressOf returns the findings about the exchanges with a connected worker.
func (m *Master) progressOf(w member.Member) []Finding {
	var r Report
	s := m.cfg.Snapshot(w)
	m.addSilence(&r, &s)
	m.addFiles(&r, w, &s.Files)
	r.addTransferProblem(statesFailing, s.Info.Problem, "Storing the states of its agents in this master's database")
	r.addTransferProblem(groupsFailing, s.Groups.Problem, "Storing the groups of agents in its database")
	return r.Findings
}

// summarisedAsConnected returns r, sorted and with the summary for a connected worker.
func (r Report) summarisedAsConnected() Report {
	switch {
	case r.State != Well:
		r.Summary = fmt.Sprintf("%s is connected, but has problems.", r.Node)
	case r.isSyncUnknown:
		r.Summary = fmt.Sprintf("%s is connected.", r.Node)
	default:
		r.Summary = fmt.Sprintf("%s is connected and in sync.", r.Node)
	}
	return r.sorted()
}

// addSilence adds a warning if the worker has been silent for more than three quarters
// of the time after which the master disconnects it.
func (m *Master) addSilence(r *Report, w *nodeinfo.Snapshot) {
	last := w.LastHeard()
	if quiet := time.Since(last); quiet > m.cfg.Silence*3/4 {
		r.add(Declared(keepAliveLate, Finding{
			Since:  optionalTime(last),
			Code:   errcode.RequestTimeout,
			Text:   "Its keep-alive is overdue.",
			Waits:  fmt.Sprintf("its next message; after %s of silence the master disconnects it", m.cfg.Silence),
			Remedy: "Check the node's load and the network between it and the master.",
		}))
	}
}

// addFiles adds findings about the synchronisation of the worker's files.
func (m *Master) addFiles(r *Report, worker member.Member, t *filesync.Status) {
	switch {
	case !t.Ready:
		r.add(Declared(FilesBehind, Finding{
			Since: optionalTime(worker.Connected),
			Text:  "Its files have not been compared: this master has not read its own yet.",
			Waits: "the master's first scan of its files",
		}))
		return
	case t.InStepSince.IsZero() && t.BehindSince.IsZero() && !t.Problem.Exists():
		r.add(Declared(FilesBehind, Finding{
			Since: optionalTime(worker.Connected),
			Text:  "Its files have not been compared since it connected.",
			Waits: "its next check, which the worker begins (sync_integrity)",
		}))
	case !t.BehindSince.IsZero():
		f := Declared(FilesBehind, Finding{
			Since: optionalTime(t.BehindSince),
			Text: fmt.Sprintf("Its files differ from the master's: %d to create, %d to update and %d to delete.",
				t.Missing, t.Shared, t.Extra),
			Waits: "its next check, which will show whether it has caught up",
		})
		if !t.Compared {
			f.Text = "Its files differ from the master's; the differences aren't known yet."
		}
		if !t.Busy.IsZero() {
			f.Waits = "the end of the synchronisation that began at " + t.Busy.UTC().Format(time.TimeOnly+" MST")
		}
		r.add(f)
	case !t.InStepSince.IsZero():
		r.add(Finding{Severity: Note, Since: optionalTime(t.InStepSince), Text: "Its files match the master's."})
	}
	if left, total := m.cfg.LeftOut(worker.Name); total > 0 {
		f := Declared(filesLeftOut, Finding{
			Text: fmt.Sprintf("%d of the files do not reach it: %s.", total, formatLeftOut(left)),
			Remedy: fmt.Sprintf("See 'testudo files --node %s --state failed' on the master; "+
				"make the files smaller or readable, or free disk space on the worker.", worker.Name),
		})
		if total == 1 && len(left) == 1 && left[0].Path == layout.Keys { // keys travel separately, so they get SettleTime
			f.Since = optionalTime(cmp.Or(t.BehindSince, worker.Connected))
		}
		r.add(f)
	}
	if p := t.Problem; p.Exists() {
		code, advice := codeAndAdvice(asNumbered(p.Err))
		r.add(Declared(filesFailing, Finding{
			Since:  optionalTime(p.Last),
			Code:   code,
			Remedy: advice,
			Waits:  "the next check, which tries again",
			Text:   fmt.Sprintf("Synchronising its files failed %s: %s.", formatTimes(p.Failures), logging.Quote(p.Text)),
		}))
	}
}

// formatLeftOut lists the first three of the files that can't be synchronised, each
// with the reason.
func formatLeftOut(files []filesync.LeftOut) string {
	var b strings.Builder
	for i, f := range files {
		if i > 0 {
			b.WriteString("; ")
		}
		if i == 3 {
			b.WriteString("and others")
			break
		}
		fmt.Fprintf(&b, "%s (%s)", logging.Quote(f.Path), logging.Quote(f.Reason))
	}
	return b.String()
}

// addTransferProblem adds a warning if transfers of agent data are failing.
func (r *Report) addTransferProblem(d status.Declaration, p status.Problem, what string) {
	if p.Exists() {
		r.add(Declared(d, Finding{
			Since:  optionalTime(p.Since),
			Waits:  "the next synchronisation, which sends them again",
			Text:   fmt.Sprintf("%s failed %s, last with %s.", what, formatTimes(p.Failures), logging.Quote(p.Text)),
			Remedy: "Check the log of the node with that database, and run 'testudo doctor' there.",
		}))
	}
}

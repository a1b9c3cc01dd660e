package health

import (
	"fmt"
	"time"

	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// Enrolment reports failures of the enrolment requests that a worker forwards to its
// master. sendsync.Watch implements it.
type Enrolment interface {
	Problem() status.Problem
}

// EnrolmentProblem explains why agents can't enrol at this worker, since when, and what to do
// about it. text is empty if the worker knows of no problem.
func EnrolmentProblem(link Link, e Enrolment) (text string, since time.Time, remedy string) {
	connected := link.Connected()
	if connected.IsZero() {
		return "Agents can't enrol at this node: only the master issues keys, and this worker isn't connected to it.", link.Problem().Since,
			"Restore the connection to the master. Meanwhile agents can enrol at the master or at a connected worker."
	}
	t := e.Problem()
	if !t.Exists() || t.Last.Before(connected) { // ignore failures from before the current connection
		return "", time.Time{}, ""
	}
	return fmt.Sprintf("Agents can't enrol at this node: the master's enrolment did not answer %s, last at %s: %s.",
			formatTimes(t.Failures), formatTime(t.Last), logging.Quote(t.Text)), t.Since,
		"Check that enrolment runs on the master: run 'testudo doctor' there, or check wazuh-authd on a Wazuh master."
}

// addEnrolment adds a warning if agents can't enrol at this worker.
func (w *Worker) addEnrolment(r *Report) {
	if w.cfg.Enrolment == nil || w.cfg.IsPortOpen != nil && !w.cfg.IsPortOpen() {
		return
	}
	if text, since, remedy := EnrolmentProblem(w.cfg.Link(), w.cfg.Enrolment); text != "" {
		r.add(Declared(noEnrolment, Finding{Text: text, Since: optionalTime(since), Remedy: remedy}))
	}
}

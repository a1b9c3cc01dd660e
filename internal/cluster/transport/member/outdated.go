package member

import (
	"errors"
	"log/slog"
	"time"

	"testudo/internal/installation/errcode"
	"testudo/internal/platform/buildinfo"
)

// A Testudo node shows its release only after its hello has been accepted, and an outdated worker
// can report only the refusal of a hello. So the master ends such a session, and then refuses that
// worker's hellos for outdatedTime (docs/internals/extensions.md#releases).
const outdatedTime = 30 * time.Second

// The texts include upgradeFirst, because "testudo status" shows no remedies.
const (
	upgradeFirst         = "upgrade it to " + buildinfo.PreviousRelease + " first"
	outdatedWorkerText   = "it ran " + buildinfo.Outdated + " at its last connection, so " + upgradeFirst
	outdatedWorkerRemedy = "follow docs/upgrading.md, and the worker connects within a minute"
	outdatedMasterText   = "the master runs " + buildinfo.Outdated + ", so " + upgradeFirst
	outdatedMasterRemedy = "follow docs/upgrading.md"
)

var errOutdatedWorker = errcode.From(plainRefusal(errors.New(outdatedWorkerText + "; " + outdatedWorkerRemedy)))

// refuseOutdated logs and records that a worker's session has ended because of its release.
func (m *Master) refuseOutdated(w *member) {
	m.cfg.Metrics.Inc(refusedTotal, "hello")
	m.history.refuse(w.hello, w.address, errOutdatedWorker)
	w.session.Log().Error("Refused the worker, because it runs "+buildinfo.Outdated+"; "+upgradeFirst+".", "hint", outdatedWorkerRemedy)
}

// wasOutdated reports whether the named worker has shown an outdated release within outdatedTime.
func (m *Master) wasOutdated(name string) bool {
	r, ok := m.Refused(name)
	return ok && r.Numbered == errOutdatedWorker && time.Since(r.Since) < outdatedTime
}

// refuseOutdatedMaster logs and records that the worker has left its master because of its release.
func (w *Worker) refuseOutdatedMaster() {
	w.fail(outdatedMasterText, sentence(outdatedMasterRemedy), nil)
	w.trouble.Fail(w.cfg.Log, slog.LevelError, "Could not connect to master: "+outdatedMasterText+".", slog.String("hint", outdatedMasterRemedy))
}

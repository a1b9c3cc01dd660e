package filesync

import (
	"context"
	"log/slog"
	"maps"
	"strings"
	"time"

	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/status"
)

const (
	remedyShrink = "restore the files, or run 'testudo files --accept' if this is intended"
	remedyBroken = "repair the file, or run 'testudo files --accept' to send it as it is"
)

// condShrink means that files or keys have vanished on the master, and the workers keep theirs
// (docs/files.md). It is a warning for a single file other than client.keys.
var condShrink = status.Declaration{
	Name:     "shrink-held",
	Severity: status.Critical,
	Title:    "The master holds back a deletion of files",
}

// condUnreadable means that files don't reach all nodes, because this node can't read them
// (docs/files.md).
var condUnreadable = status.Declaration{
	Name:     "files-unreadable",
	Severity: status.Warning,
	Title:    "Synchronised files can't be read",
}

// condBrokenHeld means that a synchronised file is broken, so workers don't get it
// (docs/files.md#repair-a-file-that-is-held-back). It is critical for client.keys.
var condBrokenHeld = status.Declaration{
	Name:     "broken-file-held:",
	Subject:  "FILE",
	Severity: status.Warning,
	Title:    "The master holds back a broken file",
}

var brokenHeld = brokenCondition{
	declared: condBrokenHeld,
	detail:   "a broken file is held back: ",
	remedy:   remedyBroken,
	ofKeys:   status.Critical,
}

// holdReport tells the operator about changes that the master holds back from the
// workers: deletions that look accidental, and files that fail validation. It also
// reads the operator's decision to send them anyway.
type holdReport struct {
	cfg *MasterConfig
	log *slog.Logger

	lost     logging.Recurring
	broken   map[string]string // broken files already logged: path to reason
	recorded *string           // the last summary saved through cfg.Held, for 'testudo files' to show
}

// summary describes, for the operator, the changes that are held back from the workers.
// It lists the deletions if there are any, and otherwise the broken files. It returns
// "" if nothing is held back.
func summary(lost losses, broken map[string]string) string {
	texts := sorted.Strings(maps.Values(lost))
	if len(lost) == 0 {
		_, texts = describe(broken)
	} else if len(texts) > maxNamed {
		texts = append(texts[:maxNamed], "and more")
	}
	return strings.Join(texts, "; ")
}

// isOverruled reports whether changes are held back and the operator has accepted them
// with 'testudo files --accept'. Each such acceptance counts only once.
func (r *holdReport) isOverruled(ctx context.Context, lost losses, broken map[string]string) bool {
	if len(lost)+len(broken) == 0 {
		return false
	}
	accepted, err := r.cfg.Decision(ctx)
	if err != nil {
		r.log.Error("Can't read the operator's decision on held-back files", "error", err)
	}
	// The operator may accept a deletion in advance, but can accept broken files only
	// after they have been reported.
	accepted = accepted && (len(lost) > 0 || maps.Equal(broken, r.broken))
	if accepted {
		r.log.Warn("The operator has accepted the held-back files: " + summary(lost, broken))
	}
	return accepted
}

// update reports the currently held-back changes in the log, the health conditions, a
// metric and the record that 'testudo files' shows.
func (r *holdReport) update(ctx context.Context, lost losses, lostFiles int, broken map[string]string) {
	why := summary(lost, broken)
	if len(lost) > 0 {
		r.lost.Fail(r.log, slog.LevelError, "Changes are held back from all workers: "+why+". To go on: "+remedyShrink+".")
		severity := status.Critical
		if lostFiles == 1 && lost[layout.Keys] == "" { // a single deleted file is probably intended: only warn
			severity = status.Warning
		}
		r.cfg.Health.Raise(condShrink.As(severity), why, remedyShrink)
	} else {
		r.lost.Recovered(r.log, "Changes are no longer held back.")
		r.cfg.Health.Clear(condShrink)
	}
	r.updateBroken(broken)
	r.cfg.Metrics.Set(heldBackGauge, status.Bool(why != ""))
	r.record(ctx, why)
}

func (r *holdReport) updateBroken(broken map[string]string) {
	for _, path := range sorted.Keys(broken) {
		if broken[path] != r.broken[path] {
			r.log.Error("A broken file is held back: " + path + ", " + broken[path] + ". To go on: " + remedyBroken + ".")
		}
	}
	for path := range r.broken {
		if broken[path] == "" {
			r.log.Info("A file is no longer held back as broken: " + path)
		}
	}
	brokenHeld.update(r.cfg.Health, r.broken, broken)
	r.broken = broken
}

// record saves the description of the held-back files, for 'testudo files' to show.
func (r *holdReport) record(ctx context.Context, why string) {
	if r.cfg.Held == nil || r.recorded != nil && *r.recorded == why {
		return
	}
	var h *filestate.Held
	if why != "" {
		h = &filestate.Held{Since: time.Now(), Detail: why}
	}
	if err := r.cfg.Held(ctx, h); err != nil {
		r.log.Debug("recording the held-back files failed", "error", err)
		return
	}
	r.recorded = &why
}

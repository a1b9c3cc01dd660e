package filesync

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/wakeup"
)

// A history is a string that identifies a ledger and its epoch. An elected master sends it
// to its workers. If a worker's new master has the same history as the previous one, it has
// all acknowledged changes, so its deletions are deliberate.
const maxHistory = 128

// history returns a string that identifies the ledger's history: the ledger's id and the
// epoch.
func (c *committer) history() string {
	id, _ := c.lease.Get(ledger.Files, idKey)
	return fmt.Sprintf("%.64s %d", id.Value, c.local.cfg.Epoch)
}

// loadHistory returns the saved history, or "" if there is none.
func loadHistory(home confine.Dir) string {
	text, _ := home.ReadFile(layout.FilesOrigin) // if it can't be read, the node just backs up more files than necessary
	return string(text)
}

// saveHistory replaces the saved history; "" deletes it.
func saveHistory(home confine.Dir, history string, log *slog.Logger) {
	var err error
	switch history {
	case loadHistory(home):
	case "":
		err = home.Remove(layout.FilesOrigin)
	default:
		err = atomicfile.Write(home, layout.FilesOrigin, []byte(history), atomicfile.Options{Mode: 0o640})
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.Warn("Can't save which cluster the files are from; this node may archive files needlessly after a failover.", "error", err)
	}
}

// tellHistory sends an elected master's history to a Testudo worker, once per session. It
// returns when the worker has received it.
func (c *masterSession) tellHistory(ctx context.Context) {
	if c.m.history == "" || !c.s.PeerHas(session.FeaturePush) {
		return
	}
	c.historyTold.Do(func() {
		if _, err := c.s.Request(ctx, cmdChanged, []byte(c.m.history)); err != nil {
			c.s.Log().Debug("history not announced", "error", err)
		}
	})
}

// changed handles the master's announcement of changed files. The payload may be the
// master's history, the ID of its ledger and epoch.
func (c *workerSession) changed(_ context.Context, _ *session.Session, payload []byte) (session.Reply, error) {
	if len(payload) > 0 && len(payload) <= maxHistory {
		c.mu.Lock()
		c.history = string(payload)
		c.mu.Unlock()
	}
	wakeup.Notify(c.w.wake)
	return session.OK("Thanks"), nil
}

// masterHistory returns the master's history, or "" if the master has sent none.
func (c *workerSession) masterHistory() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.history
}

// mayHaveLostData reports whether the current master may lack data that this worker got
// from an earlier master. It returns false once the worker has synchronised with the
// current one.
func (c *workerSession) mayHaveLostData() bool {
	if c.caughtUp.Load() {
		return false
	}
	history := c.masterHistory()
	return history == "" || history != loadHistory(c.w.cfg.Home)
}

// catchUp records that the worker's files now come from this session's master. It does nothing
// until this master's keys have arrived too, so that RescueKeys still backs up the old keys.
func (c *workerSession) catchUp() {
	if c.syncsKeys() && c.w.cfg.Keys.AtRisk() {
		return
	}
	c.caughtUp.Store(true)
	history := c.masterHistory()
	if saved := c.w.history.Swap(&history); c.w.cfg.Home != nil && (saved == nil || *saved != history) {
		saveHistory(c.w.cfg.Home, history, c.s.Log())
	}
}

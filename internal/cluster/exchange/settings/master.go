package settings

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/installation/localsettings"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

// packKeys are the keys of the packs in the ledger's table.
var packKeys = [2]string{"settings", rulesetDir}

// condHeld means that all nodes keep their last good settings
// (docs/reference/configuration.md#a-broken-change). It is a warning if the master doesn't
// follow.
var condHeld = status.Declaration{
	Name:     "settings-held",
	Severity: status.Critical,
	Title:    "The master holds back a change of settings",
}

// MasterConfig configures a Master.
type MasterConfig struct {
	Lease ledger.Lease // nil on a fixed master
	// CheckRuleset returns an error if the ruleset wouldn't load with this configuration, and
	// with these files in ruleset/.
	CheckRuleset func(cfg *config.Config, shipped map[string][]byte) error
	// TakeDecision reports, once, that an operator has accepted the held change.
	TakeDecision func(context.Context) (bool, error)
	// SetHeld stores why a change is held back; "" means that no change is held.
	SetHeld func(ctx context.Context, reason string) error
	Health  *status.Board
}

// Master is the master's end of the exchange. It is inactive until this node or one of its
// workers follows, and then checks, commits and publishes each change of its files.
type Master struct {
	*Keeper
	cfg          MasterConfig
	hasFollowers atomic.Bool   // a follower has asked for the settings
	faultCount   atomic.Int64  // see offer.Faults
	wake         chan struct{} // wakes Run

	reviewed   atomic.Pointer[Review]
	subscriber atomic.Pointer[chan<- struct{}]

	// Guarded by Keeper.mu.
	adopted       bool // the node has installed the cluster's settings, so its edits may spread
	watch         watch
	held          error    // why the files on disk aren't accepted
	ownWatch      watch    // used instead of watch while the master is inactive
	loggedOutside []string // the credentials outside etc/ that the log has named

	offerMu    sync.Mutex
	full       *edition // the offer for nodes that can be the master; nil before the first
	plain      *edition // the offer for plain workers
	changed    wakeup.Broadcast
	problems   map[*session.Session]string // reported by followers, and escaped for the log
	problemLog logging.Recurring
}

// NewMaster returns the Master of one term. On an elected master that follows, it installs and
// applies the ledger's settings. If this node can't use them, it raises a condition, and still
// serves them to the other nodes.
func NewMaster(ctx context.Context, k *Keeper, c MasterConfig) *Master {
	m := &Master{Keeper: k, cfg: c, wake: make(chan struct{}, 1), problems: map[*session.Session]string{}}
	k.mu.Lock()
	defer k.mu.Unlock()
	m.recordHeld(ctx, "") // an earlier run may have left a reason
	if c.Lease != nil && m.isActive() {
		m.reportHeld(ctx, m.adopt(ctx))
	}
	return m
}

func (m *Master) isActive() bool {
	own := m.diskConfig()
	return own.Follows() || m.hasFollowers.Load() || m.installed != nil && own.Testudo.Follow != "false"
}

// adopt publishes the ledger's settings, or else the last installed edition, and installs them on
// this node.
func (m *Master) adopt(ctx context.Context) (err error) {
	start, own := m.installed, m.diskConfig()
	var stored packs
	for i := 0; m.cfg.Lease != nil && i < len(stored); i++ {
		record, _ := m.cfg.Lease.Get(ledger.Settings, packKeys[i])
		stored[i] = record.Value
	}
	if stored[0] != nil {
		if start, err = unpack(stored, m.installed); err != nil {
			return err
		}
		m.publish(start)
	}
	isInstalled := start == nil || m.installed != nil && m.installed.id == start.id
	if m.cfg.Lease != nil && !own.Follows() {
		if own.Testudo.Follow == "false" || !isInstalled && !m.hasSameSettings(start.files) {
			return errNotFollowing
		}
	}
	if !isInstalled {
		if err := m.install(start, "which is now this node", anyLimit); err != nil { // the ledger may come from a backup
			return fmt.Errorf("this node can't use the cluster's settings, so its edits don't spread: %w", err)
		}
		_ = m.apply(ctx, m.lastGood) // the node reports and retries failed changes
	}
	if start != nil {
		if err := m.commit(ctx, start); err != nil {
			return err
		}
	}
	m.adopted = true
	return nil
}

var errNotFollowing = errors.New("this master doesn't follow the cluster's settings, so its edits don't spread; " +
	"set " + config.FollowSetting + " to true in " + layout.Settings + ", or let another node lead")

func (m *Master) hasSameSettings(set Set) bool {
	names, err := m.Differences(set)
	return err == nil && len(names) == 0
}

// Run watches the files until ctx ends.
func (m *Master) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		if pause := m.sync(ctx); pause == masterPoll && m.isAtRest() {
			m.files.WaitTick(ctx, masterPoll, idlePoll)
		} else {
			wakeup.WaitUntil(ctx, m.wake, nextPoll(pause))
		}
	}
	return nil
}

// isAtRest reports whether an active master has nothing to do until a file changes.
func (m *Master) isAtRest() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.held == nil && m.watch.isCurrent(m.Keeper)
}

// Rescan checks the files now. If they have changed, it waits until they have settled and are
// accepted or held back.
func (m *Master) Rescan(ctx context.Context) {
	m.mu.Lock()
	m.watch.scannedAt, m.ownWatch.scannedAt = time.Time{}, time.Time{}
	m.mu.Unlock()
	for m.sync(ctx) == settleTime {
		if !lifecycle.Sleep(ctx, settleTime) {
			return
		}
	}
}

// sync accepts or holds the node's files if they have changed; see watch.isDue. It returns the
// time until the next call.
func (m *Master) sync(ctx context.Context) (pause time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.isActive() {
		m.reviewOwn()
		return m.ownWatch.pause(idlePoll)
	}
	isDue := m.watch.isDue(m.Keeper, masterScan)
	overruled := false
	if isSoft(m.held) && !isDue && !m.watch.isSettling() {
		overruled, _ = m.cfg.TakeDecision(ctx) // the synchronisation of files reports the error
	}
	if overruled {
		m.log.Warn("The operator has accepted the held-back settings: " + logging.Quote(m.held.Error()))
	} else if !isDue {
		return m.watch.pause(masterPoll)
	}
	var err error
	if !m.adopted {
		err = m.adopt(ctx)
	}
	if err == nil {
		err = m.accept(ctx, overruled)
	}
	m.reportHeld(ctx, err)
	m.reviewShared()
	return masterPoll
}

// accept checks the node's files, commits them and applies them. With overruled, it ignores a
// softError.
func (m *Master) accept(ctx context.Context, overruled bool) error {
	local, err := m.readNamed()
	named, outside := m.credentials(local)
	m.watch.credentials = slices.Concat(named, secretFiles(m.installedFiles()))
	if err != nil {
		return err
	}
	m.dropMastersSecrets(local, m.installedFiles()) // once unnamed, they would reach plain workers
	if err := m.checkEmptied(local); err != nil {   // 'testudo files --accept' ends this error itself
		return err
	}
	if err := m.checkChange(local); err != nil && (!overruled || !isSoft(err)) {
		return err
	}
	if local[layout.EnrolPassword] == nil && usesPassword(local) { // otherwise each node would make its own
		if local[layout.EnrolPassword], err = m.makePassword(); err != nil {
			return err
		}
	}
	e, err := m.editionOf(local)
	if err != nil {
		return err
	}
	if m.installed == nil || e.id != m.installed.id {
		if err := m.commit(ctx, e); err != nil {
			return err
		}
		m.log.Info("Accepted the settings for the cluster: " + listNames(m.installedFiles().changesTo(e.files).paths()) + ".")
	}
	for _, file := range outside {
		if !slices.Contains(m.loggedOutside, file) {
			m.log.Info("A setting names " + logging.Quote(file) + ", which is outside etc/ and so doesn't follow the master; each node needs its own copy.")
		}
	}
	m.loggedOutside = outside
	if err := m.saveState(e, local); err != nil {
		m.setInstalled(e, local) // the change is committed, so it counts even without the file
		m.log.Error("Can't save the accepted settings; after a restart, this node may take older ones for its last good settings.", "error", err)
	}
	_ = m.apply(ctx, local) // the node reports and retries failed changes
	return nil
}

func (m *Master) makePassword() ([]byte, error) {
	var random [16]byte
	_, _ = rand.Read(random[:]) // never fails
	content := []byte(hex.EncodeToString(random[:]) + "\n")
	if err := m.writeFile(layout.EnrolPassword, content, 0o640); err != nil {
		return nil, fmt.Errorf("make a password for enrolment: %w", err)
	}
	m.log.Info("Random password chosen for agent authentication; read it in " + layout.EnrolPassword + ".")
	return content, nil
}

// editionOf returns the edition of local files. An unedited file keeps its accepted text, because
// that text may have sections that this node lacks.
func (m *Master) editionOf(local Set) (*edition, error) {
	set := local.withoutOverrides()
	for _, file := range localsettings.Files() {
		shared, err := m.share(file, local[file])
		if err != nil {
			return nil, err
		}
		was, _ := m.share(file, m.lastGood[file]) // good files always parse
		if accepted := m.installedFiles()[file]; accepted != nil && (bytes.Equal(shared, was) || shared == nil && file == config.APIConfPath) {
			shared = accepted
		}
		set.put(file, shared)
	}
	return pack(set, m.installed)
}

// commit stores an edition in the ledger, and offers it to the followers.
func (m *Master) commit(ctx context.Context, e *edition) error {
	var changes []ledger.Change
	for i := 0; m.cfg.Lease != nil && i < len(packKeys); i++ {
		if record, _ := m.cfg.Lease.Get(ledger.Settings, packKeys[i]); !bytes.Equal(record.Value, e.packs[i]) {
			changes = append(changes, ledger.Put(ledger.Settings, packKeys[i], e.packs[i]))
		}
	}
	if changes != nil {
		if err := m.cfg.Lease.Commit(ctx, changes...); err != nil {
			return fmt.Errorf("commit the settings: %w", err)
		}
	}
	m.publish(e)
	return nil
}

// reportHeld tells the operator that err holds a change back, or with nil that no change is held.
func (m *Master) reportHeld(ctx context.Context, err error) {
	m.watch.scheduleRetry(err)
	if ctx.Err() != nil || errors.Is(err, ledger.ErrDeposed) || fmt.Sprint(err) == fmt.Sprint(m.held) {
		return
	}
	reason := ""
	m.held = err
	if err == nil {
		m.log.Info("The settings are no longer held back.")
		m.cfg.Health.Clear(condHeld)
	} else {
		reason = logging.Quote(err.Error())
		remedy := "Correct this; 'testudo node -t' checks the files."
		severity := status.Critical
		if _, isEmptied := errors.AsType[emptiedError](err); isEmptied {
			remedy = "Undo this with 'testudo config rollback', or run 'testudo files --accept' if it is intended."
		} else if isSoft(err) {
			remedy = "Correct this, or run 'testudo files --accept' if it is intended."
		} else if _, isUnread := errors.AsType[readError](err); isUnread {
			remedy = "Correct this; the node retries by itself."
		} else if !m.adopted {
			remedy, severity = "Correct this, or change the master with 'testudo ctl masters'.", status.Warning
		}
		text := "Changes of settings are held back, and all nodes keep the last good ones: " + reason + "."
		m.log.Error(text + " " + remedy)
		m.cfg.Health.Raise(condHeld.As(severity), text, remedy)
	}
	m.recordHeld(ctx, reason)
}

func (m *Master) recordHeld(ctx context.Context, reason string) {
	if err := m.cfg.SetHeld(ctx, reason); err != nil && ctx.Err() == nil {
		m.log.Warn("Can't record whether settings are held back; 'testudo files' may be out of date.", "error", err)
	}
}

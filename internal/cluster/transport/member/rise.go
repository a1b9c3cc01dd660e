package member

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sorted"
)

const (
	// riseEvery is how often a master compares its version with those of its workers.
	riseEvery = time.Second
	// introductionTime is how long a new worker may take to say that it adopts the master's
	// version.
	introductionTime = 5 * time.Second
	// probation is how long a new worker must stay connected before it raises the master's
	// version. The delay is a safeguard, because the databases can't be downgraded again.
	// It doesn't apply to an installation younger than probation, which has no data to
	// lose.
	probation = 24 * time.Hour
)

// rise holds the state that a master needs to derive its version from those of its workers
// (docs/reference/wazuh.md#the-version-that-a-node-presents).
type rise struct {
	raising  sync.Mutex // held while a new version is chosen and put into effect
	failures logging.Recurring
	warned   wazuhversion.Release // the last pending version that was logged
	older    []Peer               // the result of olderWorkers at the last check

	mu        sync.Mutex
	followers map[string]bool // the known workers that follow the master's version
}

func (r *rise) addFollower(name string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.followers[name] = true
}

// Peer is a worker with a version of its own: it doesn't adopt the master's.
type Peer struct {
	Name    string               `json:"name"`
	Version wazuhversion.Release `json:"version"`
	Absent  bool                 `json:"absent,omitempty"`

	isWazuh bool      // it is connected, and has had the time to say that it runs Testudo
	unsure  bool      // it has just connected, and may still say that it adopts the master's version
	counts  time.Time // if connected, when it may begin to raise the master's version
	// restricted is set for a joined worker. It never raises the version, because that
	// upgrades all nodes' databases for good.
	restricted bool
}

// peers splits the known workers into two lists. The first holds the workers that don't
// follow the master's version, oldest release first. The second holds the sorted names of
// the workers that do.
func (m *Master) peers() (peers []Peer, followers []string) {
	isNew := m.hasNewHome()
	m.rise.mu.Lock()
	defer m.rise.mu.Unlock()
	following := make(map[string]bool)
	add := func(p Peer, version string, follows bool) {
		if follows {
			following[p.Name] = true
		} else if r, err := wazuhversion.Parse(version); err == nil && r.IsSupported() {
			p.Version = r
			peers = append(peers, p)
		}
	}
	// Read the departures both before and after the members, so that a worker that connects
	// or leaves meanwhile isn't missed.
	departed, connected := m.history.departures(), m.members.all()
	maps.Copy(departed, m.history.departures())
	for _, w := range connected {
		delete(departed, w.name)
		s := w.session
		unsure := !s.PeerIsTestudo() && time.Since(w.connected) < introductionTime
		p := Peer{Name: w.name, unsure: unsure, counts: w.connected, restricted: s.PeerIsRestricted()}
		p.isWazuh = !s.PeerIsTestudo() && !unsure
		if !w.isUpgraded && !isNew {
			p.counts = p.counts.Add(probation)
		}
		add(p, w.presents(), s.PeerHas(session.FeatureVersion))
		if unsure && m.rise.followers[w.name] {
			following[w.name] = true
		}
	}
	for name, d := range departed {
		add(Peer{Name: name, Absent: true}, d.Version, m.rise.followers[name])
	}
	m.rise.followers = following
	slices.SortFunc(peers, func(a, b Peer) int { return cmp.Or(a.Version.Compare(b.Version), strings.Compare(a.Name, b.Name)) })
	return peers, sorted.Keys(following)
}

func (m *Master) hasNewHome() bool {
	age := time.Since(m.cfg.Chooser.Choice().Created)
	return age >= 0 && age < probation
}

// Rise is a pending increase of the master's version, due because its workers run newer
// releases.
type Rise struct {
	To     wazuhversion.Release `json:"to"`
	Worker string               `json:"worker"`
	At     time.Time            `json:"at,omitzero"` // when it happens; zero if the operator must make the change
}

// Describe returns the pending change and the operator's options, each in lower case and
// without a full stop.
func (r Rise) Describe() (text, remedy string) {
	if r.At.IsZero() {
		return fmt.Sprintf("the worker %s asks for version %s, but the cluster doesn't rise by itself to a release that this Testudo doesn't know", r.Worker, r.To),
			"upgrade Testudo, or set version in the master's etc/testudo.yaml and restart it"
	}
	return fmt.Sprintf("if the worker %s stays connected, the cluster rises to version %s at %s and upgrades its databases", r.Worker, r.To, r.At.Format(time.DateTime)),
		"to rise at once or never, set version in the master's etc/testudo.yaml and restart it; or stop the worker"
}

// PendingRise returns the pending increase of the master's version, or the zero value if
// there is none.
func (m *Master) PendingRise() Rise {
	if !m.cfg.Chooser.IsAuto() {
		return Rise{}
	}
	peers, _ := m.peers()
	return m.nextRise(peers)
}

// nextRise returns the pending increase of the master's version to the lowest release among
// peers, or the zero value. It is due when the first connected worker has passed its
// probation.
func (m *Master) nextRise(peers []Peer) (next Rise) {
	if !m.cfg.Chooser.IsAuto() || len(peers) == 0 || peers[0].Version.Compare(m.cfg.Release.Get()) <= 0 {
		return next
	}
	for _, p := range peers {
		if !p.unsure && !p.Absent && !p.restricted && (next.Worker == "" || p.counts.Before(next.At)) {
			next = Rise{To: peers[0].Version, Worker: p.Name, At: p.counts}
		}
	}
	if next.To.IsLaterSeries() {
		next.At = time.Time{}
	}
	return next
}

// HeldBackBy returns the workers whose old releases keep the master from raising its
// version to that of a newer worker, the oldest release first. A master with a fixed
// version has none.
func (m *Master) HeldBackBy() []Peer {
	if !m.cfg.Chooser.IsAuto() {
		return nil
	}
	own := m.cfg.Release.Get()
	peers, _ := m.peers()
	if !slices.ContainsFunc(peers, func(p Peer) bool { return !p.unsure && p.Version.Compare(own) > 0 }) {
		return nil
	}
	return slices.DeleteFunc(peers, func(p Peer) bool { return p.unsure || p.Version.Compare(own) > 0 })
}

// followWorkers keeps raising the master's version to the lowest version among its workers,
// until ctx ends. Unless the master still has its initial version, it first waits
// MasterConfig.Settle, because older workers that it doesn't know yet may be about to
// connect.
func (m *Master) followWorkers(ctx context.Context) {
	settled := time.Now()
	if !m.cfg.Chooser.Choice().IsInitial() {
		settled = settled.Add(m.cfg.Settle)
	}
	for ctx.Err() == nil {
		select {
		case <-lifecycle.Tick(min(riseEvery, m.cfg.Settle)):
		case <-ctx.Done(): // on shutdown, run once more to save the list of followers
		}
		m.rise.raising.Lock()
		peers, followers := m.peers()
		m.cfg.Chooser.SetFollowers(followers)
		m.warnOfOlder(peers)
		switch next := m.nextRise(peers); {
		case next.Worker == "", ctx.Err() != nil, time.Now().Before(settled):
		case !next.At.IsZero() && !time.Now().Before(next.At):
			m.raise(ctx, next.To)
		case next.To != m.rise.warned:
			m.rise.warned = next.To
			text, remedy := next.Describe()
			m.cfg.Log.Warn("Check the version: "+text+".", "hint", remedy)
		}
		m.rise.raising.Unlock()
	}
}

// takeFirstVersion gives a fresh master the release of its first worker. A master is fresh
// if it has a new home, still has its initial version, and knows no other worker.
func (m *Master) takeFirstVersion(ctx context.Context, h session.Hello) {
	r, _ := wazuhversion.Parse(h.Version) // check has already validated the version
	if !m.cfg.Chooser.IsAuto() || r.Compare(m.cfg.Release.Get()) <= 0 || r.IsLaterSeries() || !m.hasNewHome() {
		return
	}
	m.rise.raising.Lock()
	defer m.rise.raising.Unlock()
	if peers, followers := m.peers(); len(peers) == 1 && !peers[0].restricted && len(followers) == 0 && m.cfg.Chooser.Choice().IsInitial() {
		m.raise(ctx, peers[0].Version)
	}
}

// raise makes r the master's version, if it is newer.
func (m *Master) raise(ctx context.Context, r wazuhversion.Release) {
	if !m.cfg.Chooser.IsAuto() || r.Compare(m.cfg.Release.Get()) <= 0 {
		return
	}
	if m.cfg.Commit != nil {
		if err := m.cfg.Commit(ctx, r); err != nil {
			m.rise.failures.Fail(m.cfg.Log, slog.LevelWarn, "Can't replicate the cluster's new version; trying again", slog.Any("error", err))
			return
		}
	}
	m.cfg.Chooser.Learn(r, wazuhversion.FromWorkers)
}

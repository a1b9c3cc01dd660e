package settings

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sort"
	"strings"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/localsettings"
	"testudo/internal/installation/retentiondelay"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

// The messages (docs/internals/extensions.md#following-the-masters-settings).
const (
	feature        = "settings"
	followCommand  = "t_settings" // worker: a report; the reply is an offer
	getCommand     = "t_set_get"  // worker: "DIGEST OFFSET"; the reply is the next piece of that pack
	changedCommand = "t_set_new"  // master: ask again

	pieceBytes = 1 << 20
	maxProblem = 1000 // bytes
)

// condNotFollowed means that one of this master's followers can't use the master's settings
// (docs/reference/configuration.md#on-a-follower).
var condNotFollowed = status.Declaration{
	Name:      "settings-not-followed",
	Severity:  status.Warning,
	Title:     "The settings aren't in force on all nodes",
	CoveredBy: []string{"settings-unusable", "settings-not-applied"},
}

// report is the payload of followCommand.
type report struct {
	Follows bool   `json:"follows"`
	Problem string `json:"problem,omitempty"` // why the last offer isn't in force
}

// offer is the reply to followCommand.
type offer struct {
	Master  string  `json:"master"`
	Digests digests `json:"digests"`          // empty if the master has no settings to offer
	Faults  int     `json:"faults,omitempty"` // how many faults the settings have on the master, with or without its overrides

	Waits retentiondelay.Waits `json:"waits"` // the limits of retention that wait on the master; nil if it doesn't know
}

// publish makes e the edition that followers get.
func (m *Master) publish(e *edition) {
	if now := m.current(false); now != nil && now.id == e.id {
		return
	}
	if local, err := m.read(secretFiles(e.files)); err == nil {
		if next, err := render(e.files, local); err == nil {
			m.faultCount.Store(int64(max(len(m.faults(next)), len(m.faults(next.withoutOverrides())))))
		}
	}
	plain, _ := pack(m.forPlainWorkers(e.files), e) // no larger than e
	m.offerMu.Lock()
	defer m.offerMu.Unlock()
	m.full, m.plain = e, plain
	m.changed.Notify()
}

// forPlainWorkers returns a set without the settings that only a master needs. Except for the master's
// secrets, credentials stay even if no setting names them, because a worker's overrides may.
func (m *Master) forPlainWorkers(full Set) Set {
	plain := maps.Clone(full)
	plain[config.ConfPath] = localsettings.WithoutHAProxy(plain[config.ConfPath])
	plain.put(layout.Settings, localsettings.WithoutMastersSections(plain[layout.Settings]))
	m.dropMastersSecrets(plain, full)
	return plain
}

// dropMastersSecrets removes the client secret for single sign-on, the backup's keys, and the URLs of the
// heartbeat and the Sigma rules from set. It finds their files through the settings in earlier, and keeps a
// file that a setting in set still names.
func (m *Master) dropMastersSecrets(set, earlier Set) {
	needed, _ := m.credentials(set)
	values := earlier.values()
	names := slices.Concat(values["sso.client_secret_file"], values["backup.credentials_file"], values["heartbeat.url_file"], values["sigma.url_file"])
	for _, name := range names {
		file := m.inHome(name)
		isNeeded := file == layout.EnrolPassword || slices.Contains(needed, file)
		if !isNeeded && slices.Contains(secretFiles(earlier), file) {
			delete(set, file)
		}
	}
}

// current returns the edition for plain workers or for the other nodes, or nil if there is none.
func (m *Master) current(isPlain bool) *edition {
	m.offerMu.Lock()
	defer m.offerMu.Unlock()
	if isPlain {
		return m.plain
	}
	return m.full
}

// nextOffer returns a channel that is closed when the offer changes.
func (m *Master) nextOffer() <-chan struct{} {
	m.offerMu.Lock()
	defer m.offerMu.Unlock()
	return m.changed.Next()
}

// isPlain reports whether the peer is a joined node that can't become the master.
func isPlain(s *session.Session) bool {
	peer, ok := s.Identity()
	return ok && !peer.Role.Votes()
}

// Offer implements member.Exchange.
func (m *Master) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	asked := make(chan struct{}, 1)
	mux.Offer(feature)
	mux.Handle(followCommand, func(_ context.Context, s *session.Session, payload []byte) (session.Reply, error) {
		var r report
		if len(payload) > 8*maxProblem || json.Unmarshal(payload, &r) != nil {
			return session.Reply{}, session.PlainError("invalid report on settings")
		}
		m.setProblem(s, r.Problem[:min(len(r.Problem), maxProblem)])
		wakeup.Notify(asked)
		if r.Follows && !m.hasFollowers.Swap(true) {
			wakeup.Notify(m.wake)
		}
		reply := offer{Master: m.name, Faults: int(m.faultCount.Load())}
		if e := m.current(isPlain(s)); e != nil {
			reply.Digests = e.id
		}
		if waits, err := retentiondelay.Load(m.options.Home); err == nil { // the daily work reports the error
			reply.Waits = append(retentiondelay.Waits{}, waits...)
		}
		text, err := json.Marshal(reply)
		return session.OK(text), err
	})
	mux.Handle(getCommand, m.servePiece)
	return func(ctx context.Context) {
		defer m.setProblem(s, "")
		wakeup.Wait(ctx, asked)
		for ctx.Err() == nil {
			changed := m.nextOffer()
			_, _ = s.Request(ctx, changedCommand, nil) // a follower also asks by itself
			wakeup.Wait(ctx, changed)
		}
	}
}

const errNoPiece = session.PlainError("the master has no such settings")

// servePiece answers getCommand.
func (m *Master) servePiece(_ context.Context, s *session.Session, payload []byte) (session.Reply, error) {
	var digest string
	var offset int
	if _, err := fmt.Sscanf(string(payload), "%64s %d", &digest, &offset); err != nil {
		return session.Reply{}, errNoPiece
	}
	e := m.current(isPlain(s))
	if e == nil || !slices.Contains(e.id[:], digest) {
		return session.ErrorReply(errNoPiece), nil // not logged: an edit has replaced the offer, and the follower asks again
	}
	packed := e.packs[slices.Index(e.id[:], digest)]
	if offset < 0 || offset > len(packed) {
		return session.Reply{}, errNoPiece
	}
	return session.OK(packed[offset:min(offset+pieceBytes, len(packed))]), nil
}

// setProblem records the problem that a follower has reported; "" means none.
func (m *Master) setProblem(s *session.Session, problem string) {
	m.offerMu.Lock()
	defer m.offerMu.Unlock()
	if problem = logging.Quote(problem); problem == m.problems[s] {
		return
	}
	const remedy = "Run 'testudo doctor' on that node."
	m.problems[s] = problem
	if problem == "" {
		delete(m.problems, s)
	} else {
		m.problemLog.Fail(m.log, slog.LevelWarn, "A node can't follow the settings. "+remedy, slog.String("problem", logging.Quote(s.Name())+": "+problem))
	}
	all := make([]string, 0, len(m.problems))
	for follower, problem := range m.problems {
		all = append(all, logging.Quote(follower.Name())+": "+problem)
	}
	sort.Strings(all)
	if len(all) == 0 {
		m.problemLog.Recovered(m.log, "No connected node has a problem with the settings any more.")
		m.cfg.Health.Clear(condNotFollowed)
		return
	}
	text := strings.Join(all[:min(len(all), 3)], "; ")
	detail := fmt.Sprintf("The settings aren't in force on %d of the nodes: %s.", len(all), text)
	m.cfg.Health.Raise(condNotFollowed, detail, remedy)
}

// Publishes reports whether the master offers settings to followers.
func (m *Master) Publishes() bool { return m.current(false) != nil }

// Applies reports whether the master watches its files, and applies or holds back each change
// without a reload by the operator.
func (m *Master) Applies() bool { return m.Publishes() && m.Review() != nil }

// Behind returns why a follower lacks the master's settings, or "" if it has them. applied is the
// result of its Worker.FollowState. isArriving is true if the follower has reported no problem, so
// that waiting should help.
func (m *Master) Behind(node, applied string) (reason string, isArriving bool) {
	m.offerMu.Lock()
	defer m.offerMu.Unlock()
	for s, problem := range m.problems {
		if s.Name() == node {
			return problem, false
		}
	}
	if m.full == nil || applied == m.full.id.String() || applied == m.plain.id.String() {
		return "", false
	}
	return "they haven't arrived yet", true
}

package authority

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/identity"
	"testudo/internal/platform/logging"
)

// migrationTime is how long one node may take to get its identity and to connect with it.
const migrationTime = 15 * time.Second

var errTooOld = errors.New("it runs an older Testudo; upgrade it")

// migration is the payload of commandInvite.
type migration struct {
	Token  string `json:"token"`
	Follow bool   `json:"follow"` // false keeps the worker's own settings
}

// migrate gives an identity to each connected Testudo node that has none, one at a time. It
// can be repeated.
func (m *Master) migrate(ctx context.Context, replaceSettings bool) (outcomes []Migrated, err error) {
	if err := m.cfg.CanInvite(identity.Worker); err != nil {
		return nil, err
	}
	voters := m.withoutIdentity(m.register())
	for _, v := range voters { // a member that is left out would cut off the others whenever it is elected
		if _, err := m.keyLink(v.Name); !v.Witness && err != nil {
			return nil, fmt.Errorf("nothing was changed, because the master-eligible node %s can't get an identity: %w", v.Name, err)
		}
	}
	if err := m.update(ctx, m.ensureAuthority); err != nil {
		return nil, err
	}
	for _, w := range m.cfg.Workers() {
		if m.HasJoined(w.Name) {
			continue
		}
		role := identity.Worker
		if slices.ContainsFunc(voters, func(v replica.Member) bool { return v.Name == w.Name }) {
			role = identity.Eligible
		}
		outcomes = append(outcomes, m.migrateWorker(ctx, w, role, replaceSettings))
	}
	for _, v := range voters {
		if v.Witness {
			outcomes = append(outcomes, outcome(v.Name, m.migrateWitness(ctx, v)))
		}
	}
	for _, d := range m.cfg.Absent() {
		if !m.HasJoined(d.Name) {
			outcomes = append(outcomes, outcome(d.Name, errors.New("it isn't connected; start it, or forget it")))
		}
	}
	if err := m.renew(ctx); err != nil {
		return nil, err
	}
	m.awaitSpread(ctx)
	return outcomes, nil
}

func outcome(name string, err error) Migrated {
	if err != nil {
		return Migrated{Name: name, Problem: err.Error()}
	}
	return Migrated{Name: name}
}

// keyLink returns the session of a worker that can take an invitation.
func (m *Master) keyLink(name string) (*link, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch l := m.links[name]; {
	case l == nil:
		return nil, errors.New("it isn't connected; start it")
	case !l.session.PeerHas(feature):
		return nil, errTooOld
	default:
		return l, nil
	}
}

func (m *Master) migrateWorker(ctx context.Context, w member.Member, role identity.Role, replaceSettings bool) Migrated {
	if !w.Testudo {
		return Migrated{Name: w.Name, Wazuh: true, Problem: "it runs Wazuh, which needs the shared key"}
	}
	ctx, cancel := context.WithTimeout(ctx, migrationTime)
	defer cancel()
	l, err := m.keyLink(w.Name)
	if err != nil {
		return outcome(w.Name, err)
	}
	var differs []string
	if !replaceSettings {
		answer, err := l.session.Request(ctx, commandDiffer, nil)
		if err = cmp.Or(err, json.Unmarshal(answer, &differs)); err != nil {
			return outcome(w.Name, fmt.Errorf("can't compare its settings: %s", logging.Quote(err.Error())))
		}
		for i, name := range differs {
			differs[i] = logging.Quote(name)
		}
	}
	token, err := m.invite(ctx, &invitation{Invitation: Invitation{Role: role, Uses: 1}, For: w.Name}, migrationTime, m.addresses())
	if err != nil {
		return outcome(w.Name, err)
	}
	payload, _ := json.Marshal(migration{Token: token.Reveal(), Follow: len(differs) == 0}) // can't fail for these types
	// The worker reconnects as soon as it has its identity, so its answer may not arrive.
	if refusal, _ := l.session.Request(ctx, commandInvite, payload); len(refusal) > 0 {
		return outcome(w.Name, errors.New(logging.Quote(string(refusal))))
	}
	if m.await(ctx, func() bool { back := m.links[w.Name]; return back != nil && back.key != "" && m.isCurrent(back) }) != nil {
		return outcome(w.Name, errors.New("it hasn't connected with its identity in time; see its log"))
	}
	return Migrated{Name: w.Name, Differs: differs}
}

// migrateWitness leaves a token in the ledger, where RunWitness finds it.
func (m *Master) migrateWitness(ctx context.Context, v replica.Member) error {
	if !v.Reachable {
		return errors.New("it doesn't answer; start it")
	}
	ctx, cancel := context.WithTimeout(ctx, migrationTime)
	defer cancel()
	if _, err := m.invite(ctx, &invitation{Invitation: Invitation{Role: identity.Witness, Uses: 1}, For: v.Name}, migrationTime, m.addresses()); err != nil {
		return err
	}
	if m.await(ctx, func() bool { return m.current.hasJoined(v.Name) }) != nil {
		return errors.New("it hasn't taken its identity; upgrade it if it runs an older Testudo, or else see its log")
	}
	return nil
}

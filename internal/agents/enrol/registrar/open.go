package registrar

import (
	"context"
	"fmt"
	"slices"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/keytable"
)

// This file restricts agents that enrol without a credential while the operator hasn't confirmed open
// enrolment (docs/enrolment.md#enrol-without-a-password). They join only the default group, because
// a group's files can hold secrets, and they replace no agent. The master enforces that for the
// cluster. A worker enforces it itself under a master that can't.

const defaultGroup = "default"

// whyRestricted explains in the log why an existing agent is kept.
const whyRestricted = "the new agent has no password or certificate, and open enrolment isn't confirmed (enrolment.open)"

// otherGroups returns the groups in a request that a restricted agent doesn't get.
func otherGroups(groups []string) []string {
	groups = groups[:min(len(groups), agent.MaxGroups)]
	return slices.DeleteFunc(slices.Clone(groups), func(name string) bool { return name == defaultGroup })
}

// restrict applies the restrictions to a candidate; Master.judge then keeps existing agents. It names
// the default group, because an agent without a group can get one that is guessed from its files.
func (w *candidate) restrict() {
	w.isRestricted = true
	w.withheld = otherGroups(w.groups)
	w.groups = []string{defaultGroup}
}

// restrictForwarded restricts a worker's candidate if it had no credential. If the worker doesn't say,
// its settings decide. An error means that these are unknown, so the agent must try again.
func (m *Master) restrictForwarded(ctx context.Context, w *candidate, worker string, credential enrolment.Credential) error {
	if credential == enrolment.CredentialChecked || m.cfg.Settings().OpenConfirmed {
		return nil
	}
	isAnonymous := credential != ""
	if isAnonymous && m.cfg.SawOpenAt != nil {
		m.cfg.SawOpenAt(worker)
	}
	if !isAnonymous && m.cfg.IsOpenAt != nil {
		var err error
		if isAnonymous, err = m.cfg.IsOpenAt(ctx, worker); err != nil {
			return fmt.Errorf("can't find out whether the worker requires a password: %w", err)
		}
	}
	if isAnonymous {
		w.restrict()
	}
	return nil
}

// restrict prepares the arguments of a request for the connected master. It reports whether this worker
// has restricted the request itself. The error is a *enrolment.Refusal.
func (w *Worker) restrict(r enrolment.Request, a *enrolment.Arguments) (isRestricted bool, _ error) {
	if w.cfg.MasterRestricts != nil && w.cfg.MasterRestricts() {
		a.Credential = enrolment.CredentialChecked
		if r.IsAnonymous {
			a.Credential = enrolment.CredentialNone
		}
		return false, nil
	}
	if !r.IsAnonymous || w.cfg.Settings().OpenConfirmed {
		return false, nil
	}

	// An older master accepts no replacement rules from a joined worker, so look for conflicts here.
	address, err := enrolment.ParseAddress(r.Address)
	if err == nil && address.Requested != enrolment.AnyAddress && w.cfg.Keys.Has(keytable.Address, address.Requested) {
		return false, enrolment.DuplicateAddress(address.Requested)
	}
	if w.cfg.Keys.Has(keytable.Name, r.Name) {
		return false, enrolment.DuplicateName(r.Name)
	}
	a.Groups = []string{defaultGroup}
	return true, nil
}

// reportRestricted passes an agent that this worker has restricted to WorkerConfig.Changed.
func (w *Worker) reportRestricted(r enrolment.Request, e keystore.Entry) {
	w.cfg.Changed(Change{
		ID: e.ID, Name: e.Name, Groups: []string{defaultGroup}, Client: r.Origin.Client,
		IsRestricted: true, Withheld: otherGroups(r.Groups),
	})
}

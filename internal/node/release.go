package node

import (
	"context"
	"fmt"

	"testudo/internal/installation/ledger"
	"testudo/internal/installation/wazuhversion"
)

// releases holds the Wazuh releases that the node behaves like. presented and stored can
// change while the node runs, but stored never decreases.
type releases struct {
	presented *wazuhversion.Current // the release that other nodes, agents and clients see
	stored    *wazuhversion.Current // the release that determines the formats of the node's databases and sockets
	chooser   *wazuhversion.Chooser // updates presented and stored
}

// chooseReleases sets b.releases from the setting "version" and the state of the home.
func (b *base) chooseReleases() error {
	c, err := wazuhversion.NewChooser(wazuhversion.ChooserConfig{
		Home: b.cfg.Home, Setting: b.cfg.Testudo.Version, Worker: b.cfg.WorkerName(), Log: b.log,
	})
	if err == nil {
		b.releases = releases{c.Presented, c.Stored, c}
	}
	return err
}

// homeRelease returns the Wazuh release that the installation's ruleset, integrations and
// users come from. This is the installed release if there is one, and otherwise
// releases.stored.
func (b *base) homeRelease() *wazuhversion.Current {
	if b.cfg.Installed != (wazuhversion.Release{}) {
		return b.cfg.HomeRelease()
	}
	return b.releases.stored
}

// versionKey is the key in the table ledger.Cluster that holds the last master's version. A
// missing record means wazuhversion.Baseline.
const versionKey = "version"

// masterVersion makes an elected master adopt the cluster's version from the ledger,
// because the node may have missed a change while it was a standby. If the node's version
// is fixed by its configuration, masterVersion instead commits that version to the ledger,
// where the next master finds it. It must run before the first master imports its keys.
func (s *roleRunner) masterVersion(ctx context.Context, r *role) (none rolePart, _ error) {
	s.releases.chooser.ForgetMaster()
	lease := r.tables.Lease()
	if lease == nil {
		return none, nil
	}
	record, _ := lease.Get(ledger.Cluster, versionKey)
	last, err := wazuhversion.Parse(string(record.Value))
	isNewHomeInOldCluster := ledger.IsImported(lease, ledger.Keys) && s.releases.chooser.Choice().Source == wazuhversion.FromNewHome
	if err != nil && isNewHomeInOldCluster {
		last, err = wazuhversion.Baseline, nil // the missing record means Baseline
	}
	switch own := s.releases.presented.Get(); {
	case err == nil && s.releases.chooser.IsAuto():
		s.releases.chooser.Learn(last, wazuhversion.FromElection)
	case err == nil && own != last, err != nil && own != wazuhversion.Baseline:
		return none, commitVersion(lease)(ctx, own)
	}
	return none, nil
}

// commitVersion returns the function that writes the cluster's version to the ledger, or nil
// for a master without a ledger.
func commitVersion(lease ledger.Lease) func(context.Context, wazuhversion.Release) error {
	if lease == nil {
		return nil
	}
	return func(ctx context.Context, r wazuhversion.Release) error {
		if err := lease.Commit(ctx, ledger.Put(ledger.Cluster, versionKey, []byte(r.String()))); err != nil {
			return fmt.Errorf("replicate version %s: %w", r, err)
		}
		return nil
	}
}

package node

import (
	"context"
	"fmt"

	"testudo/internal/cluster/exchange/why"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/installation/release"
)

// releases holds the releases that the node's parts follow. Both can change while it runs,
// but stored only rises.
type releases struct {
	presented *release.Current // to other nodes, agents and clients
	stored    *release.Current // decides the formats of the home's databases and sockets
	chooser   *release.Chooser // changes them
}

func (n *Node) chooseReleases() error {
	c, err := release.NewChooser(release.ChooserConfig{
		Home: n.cfg.Home, Setting: n.cfg.Testudo.Version, Worker: n.cfg.WorkerName(), UID: n.options.UID, GID: n.options.GID, Log: n.log,
	})
	if err == nil {
		n.releases = releases{c.Presented, c.Stored, c}
	}
	return err
}

// versionKey is the record of ledger.Cluster with the version of the last master. Without
// it, that version is release.Baseline.
const versionKey = "version"

// masterVersion makes an elected master continue with the cluster's version, which it may
// have missed as a standby. A master with a fixed version passes that on to the next one.
// It must run before the first master imports its keys.
func (n *Node) masterVersion(ctx context.Context, lease ledger.Lease) error {
	n.releases.chooser.ForgetMaster()
	if lease == nil {
		return nil
	}
	record, _ := lease.Get(ledger.Cluster, versionKey)
	last, err := release.Parse(string(record.Value))
	if err != nil && ledger.IsImported(lease, ledger.Keys) && n.releases.chooser.Choice().Source == release.FromNewHome {
		last, err = release.Baseline, nil // a new home has joined an existing cluster
	}
	switch own := n.releases.presented.Get(); {
	case err == nil && n.releases.chooser.IsAuto():
		n.releases.chooser.Learn(last, release.FromElection)
	case err == nil && own != last, err != nil && own != release.Baseline:
		return commitVersion(lease)(ctx, own)
	}
	return nil
}

// commitVersion returns nil for a master without a ledger.
func commitVersion(lease ledger.Lease) func(context.Context, release.Release) error {
	if lease == nil {
		return nil
	}
	return func(ctx context.Context, r release.Release) error {
		if err := lease.Commit(ctx, ledger.Put(ledger.Cluster, versionKey, []byte(r.String()))); err != nil {
			return fmt.Errorf("replicate version %s: %w", r, err)
		}
		return nil
	}
}

func (n *Node) versionStatus() why.VersionSnapshot {
	var master *member.Master
	if m := n.roles.latest().master; m != nil {
		master = m.member
	}
	return why.Version(n.releases.chooser, master)
}

// version warns of a version that doesn't fit.
func (c *startCheck) version() {
	choice, _ := release.Choose(c.cfg.Home, c.cfg.Testudo.Version) // package config has checked the setting
	choice.Worker = c.cfg.WorkerName()
	for _, m := range choice.Misfits() {
		c.add(config.SeverityWarning, "version", layout.Settings, m.Text+"; "+m.Remedy)
	}
}

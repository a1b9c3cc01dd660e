package preflight

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"time"

	"testudo/internal/cluster/election/masterport"
	"testudo/internal/cluster/election/replica"
	"testudo/internal/feature/haproxy"
	"testudo/internal/feature/statetables"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/installation/wazuhversion"
)

// isEligible reports whether a node with this configuration takes part in an election.
func isEligible(cfg *config.Config) bool {
	_, listed := cfg.OwnMasterEntry()
	return listed || hasElectionState(cfg)
}

func hasElectionState(cfg *config.Config) bool {
	return replica.HasState(filepath.Join(cfg.Home, layout.MastersDir))
}

// identity checks the node's identity, if it has one.
func (c *check) identity() {
	own, err := identity.Open(c.cfg.Home)
	switch self, ok := own.Self(); {
	case errors.Is(err, fs.ErrPermission) && c.willBeChowned(identity.Path):
	case err != nil:
		c.add(config.SeverityError, "", identity.Path, err.Error())
	case !ok, c.cfg.Cluster.Role == config.Master: // a master issues its own
	case self.Name != c.cfg.Cluster.NodeName:
		c.add(config.SeverityWarning, "", identity.Path, fmt.Sprintf("the master will refuse this node, because it has joined as %s; set <node_name> to that, or %s", self.Name, identity.ComeBack))
	case !self.Role.Votes() && time.Now().After(self.Expires):
		c.add(config.SeverityWarning, "", identity.Path, fmt.Sprintf("the node's certificate expired on %s, unless this machine's clock is wrong; to bring the node back, %s", self.Expires.UTC().Format(time.DateOnly), identity.ComeBack))
	}
}

// tables checks that a fixed master can read its small tables. A running node reports them itself.
func (c *check) tables() {
	if c.running || c.cfg.Cluster.Role != config.Master || hasElectionState(c.cfg) {
		return
	}
	root, err := home.Open(c.cfg.Home)
	if err != nil {
		return // check.files reports it
	}
	defer root.Close()
	for _, d := range statetables.All().Where((*ledger.Declaration).HasFile) {
		_, err := d.Read(ledger.ReaderOf(root))
		if err == nil || errors.Is(err, fs.ErrPermission) && c.willBeChowned(d.Path()) {
			continue
		}
		severity := config.SeverityWarning
		if d.IfUnreadable == ledger.RefuseToStart {
			severity = config.SeverityError
		}
		c.add(severity, "", d.Path(), fmt.Sprintf("can't read %s: %v. %s", d.Holds, err, strings.TrimSuffix(d.Remedy(err), ".")))
	}
}

// masters checks that a master-eligible node can take part in the election.
func (c *check) masters() {
	if !isEligible(c.cfg) {
		return
	}
	if err := c.cfg.CheckEligible(); err != nil {
		c.add(config.SeverityError, config.MastersSetting, layout.Settings, err.Error())
	}
	_, err := masterport.ReadKey(filepath.Join(c.cfg.Home, layout.MastersKey))
	switch {
	case err == nil, identity.Exists(c.cfg.Home), errors.Is(err, fs.ErrPermission) && c.willBeChowned(layout.MastersKey):
	case errors.Is(err, fs.ErrNotExist) && c.cfg.Cluster.Role == config.Master && !hasElectionState(c.cfg): // not a problem: the first master creates the key
	default:
		c.add(config.SeverityError, config.MastersSetting, layout.MastersKey, err.Error())
	}
}

// version warns about problems with the version that the node would present; see
// wazuhversion.Choice.Misfits.
func (c *check) version() {
	choice, _ := wazuhversion.Choose(c.cfg.Home, c.cfg.Testudo.Version) // package config has checked the setting
	choice.Worker = c.cfg.WorkerName()
	for _, m := range choice.Misfits() {
		c.add(config.SeverityWarning, "version", layout.Settings, m.Text+"; "+m.Remedy)
	}
}

// haproxy checks <haproxy_helper> on a node that can be the master. The node starts
// without the helper, so all problems are warnings.
func (c *check) haproxy() {
	settings := c.cfg.Cluster.HAProxy
	if !settings.Enabled() || c.cfg.Cluster.Role != config.Master && !isEligible(c.cfg) {
		return
	}
	if err := haproxy.Check(c.cfg.Home, settings); err != nil {
		c.add(config.SeverityWarning, config.HAProxySetting, "", "HAProxy won't be managed: "+err.Error())
	}
	if settings.AgentPort == 0 {
		c.add(config.SeverityWarning, config.HAProxySetting, "", haproxy.NoAgentPort)
	}
}

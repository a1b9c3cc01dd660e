package node

import (
	"errors"
	"io/fs"
	"path/filepath"

	"testudo/internal/cluster/election/masterport"
	"testudo/internal/cluster/election/replica"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
)

// isEligible reports whether a node with this configuration takes part in an election.
func isEligible(cfg *config.Config) bool {
	_, listed := cfg.OwnMasterEntry()
	return listed || hasElectionState(cfg)
}

func hasElectionState(cfg *config.Config) bool {
	return replica.HasState(filepath.Join(cfg.Home, home.MastersDir))
}

// masters checks that a master-eligible node can take part in the election.
func (c *startCheck) masters() {
	if !isEligible(c.cfg) {
		return
	}
	if err := c.cfg.CheckEligible(); err != nil {
		c.add(config.SeverityError, config.MastersSetting, layout.Settings, err.Error())
	}
	_, err := masterport.ReadKey(filepath.Join(c.cfg.Home, home.MastersKeyPath))
	switch {
	case err == nil, errors.Is(err, fs.ErrPermission) && c.isHandedOver(home.MastersKeyPath):
	case errors.Is(err, fs.ErrNotExist) && c.cfg.Cluster.Role == config.Master && !hasElectionState(c.cfg): // a founder creates it
	default:
		c.add(config.SeverityError, config.MastersSetting, home.MastersKeyPath, err.Error())
	}
}

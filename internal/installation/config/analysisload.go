package config

import (
	"path/filepath"

	"testudo/internal/installation/layout"
)

// LoadAnalysis reads the settings for event analysis. It does so even if the node
// leaves analysis to an external daemon. Invalid values get their defaults. ok is false
// if confFile can't be read or the cluster is disabled.
func LoadAnalysis(home, confFile string) (a *Analysis, ok bool) {
	c := Default(home)
	c.findRelease()
	c.readOverrides()
	conf := &report{file: confFile}
	if conf.readClusterFile(c, nil) == nil || c.Cluster.Disabled {
		return nil, false
	}
	shipped, local := &report{file: filepath.Join(home, OptionsPath)}, &report{file: filepath.Join(home, layout.LocalInternalOptions)}
	c.readDaemonOptions(shipped.readOptionFile(), local.readOptionFile())
	c.overrideOptions()
	return &c.Analysis, true
}

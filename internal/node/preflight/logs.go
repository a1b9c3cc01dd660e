package preflight

import (
	"testudo/internal/analysis/input/localfile"
	"testudo/internal/installation/config"
)

// LocalLogs checks that the logs of this machine can be read. Check includes this check.
func LocalLogs(cfg *config.Config, stayRoot bool) []config.Problem {
	c := &check{cfg: cfg}
	c.runAsNode(stayRoot, c.localLogs)
	return c.problems
}

// localLogs checks that the logs of this machine can be read.
func (c *check) localLogs() {
	for i := range c.cfg.LocalFiles.List {
		file := &c.cfg.LocalFiles.List[i]
		for _, text := range localfile.Check(file, c.cfg.Home) {
			c.add(config.SeverityWarning, file.Setting, "", text)
		}
	}
}

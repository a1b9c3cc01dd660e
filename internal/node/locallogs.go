package node

import (
	"testudo/internal/analysis/input/localfile"
	"testudo/internal/installation/config"
	"testudo/internal/platform/descriptors"
	"testudo/internal/platform/logging"
)

// maxOpenLogs is the most log files that a node keeps open.
const maxOpenLogs = 256

// addLocalLogs adds the reader of this machine's logs. Its events go to the embedded or the
// external analysis.
func (n *Node) addLocalLogs(o Options) {
	if !n.cfg.Runs(config.LocalLogService) {
		return
	}
	options := localfile.Options{
		Home: n.home, Files: &n.cfg.LocalFiles, Submit: n.events().Submit,
		UID: o.UID, GID: o.GID, Log: n.log.With(logging.Task("Local logs")), Health: n.board, Metrics: n.metrics,
	}
	if n.analysis.service != nil { // the socket of an external analysis keeps its events when this process dies
		options.Flush = n.analysis.service.Flush
	}
	hasLogs := len(n.cfg.LocalFiles.List) > 0
	if hasLogs {
		options.MaxOpen = n.budget.Claim("local_logs", descriptors.Medium, maxOpenLogs).Limit()
	}
	collector := localfile.New(options)
	if hasLogs {
		n.provide(config.LocalLogService, collector.Run)
	}
	n.addDaemonSocket(config.LocalLogService, o, collector.Answer)
}

// CheckLocalLogs is the part of Check that concerns the logs of this machine.
func CheckLocalLogs(cfg *config.Config, stayRoot bool) []config.Problem {
	c := &startCheck{cfg: cfg}
	c.runAsNode(stayRoot, c.localLogs)
	return c.problems
}

// localLogs checks that the logs of this machine can be read.
func (c *startCheck) localLogs() {
	for i := range c.cfg.LocalFiles.List {
		file := &c.cfg.LocalFiles.List[i]
		for _, text := range localfile.Check(file, c.cfg.Home) {
			c.add(config.SeverityWarning, file.Setting, "", text)
		}
	}
}

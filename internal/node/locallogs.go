package node

import (
	"testudo/internal/analysis/input/localfile"
	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
	"testudo/internal/platform/descriptors"
	"testudo/internal/platform/logging"
)

// maxOpenLogs is the maximum number of log files that a node keeps open.
const maxOpenLogs = 256

// newLocalLogs builds the reader of this machine's logs. Its events go to the embedded or the
// external analysis.
func newLocalLogs(b *base, to *analysis) *service {
	s := new(service)
	if !b.plan.Embeds(config.LocalLogService) {
		return s
	}
	options := localfile.Options{
		Home: b.home, Files: &b.cfg.LocalFiles, Submit: to.events.Submit,
		UID: b.uid, GID: b.gid, Log: b.log.With(logging.Task("Local logs")), Health: b.health, Metrics: b.metrics,
	}
	if to.analyser != nil { // an external analysis needs no Flush: events written to its socket survive a crash of this process
		options.Flush = to.analyser.Flush
	}
	hasLogs := len(b.cfg.LocalFiles.List) > 0
	if hasLogs {
		options.MaxOpen = b.budget.Claim("local_logs", descriptors.Medium, maxOpenLogs).Limit()
	}
	collector := localfile.New(options)
	if hasLogs {
		s.provide(config.LocalLogService, collector.Run)
	}
	s.serveSettings(b, config.LocalLogService, forward.ConfigSocket(config.LocalLogService), collector.Answer)
	return s
}

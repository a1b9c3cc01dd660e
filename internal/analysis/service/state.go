package service

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"

	"testudo/internal/installation/layout"
	"testudo/internal/installation/selfrepair"
	"testudo/internal/platform/lifecycle"
)

// writeStates rewrites var/run/wazuh-analysisd.state periodically until ctx ends.
func (s *Service) writeStates(ctx context.Context) error {
	interval := s.c.Settings.Options.StateInterval
	if interval == 0 {
		s.log.Info("State file is disabled.")
		return nil
	}
	root, err := os.OpenRoot(filepath.Join(s.c.Home, layout.RunDir))
	if err != nil {
		return fmt.Errorf("open the directory of the state file: %w", err)
	}
	defer root.Close()
	file := selfrepair.StateFile{Dir: root, Name: daemonName + ".state"}
	for {
		if err := file.Write(s.state()); err != nil {
			s.stateFailures.Fail(s.log, slog.LevelError, "Can't write the state file", slog.Any("error", err))
		}
		if !lifecycle.Sleep(ctx, lifecycle.Aligned(interval)) {
			return nil
		}
	}
}

// state returns the text of the state file.
func (s *Service) state() []byte {
	total := s.totals()
	written := s.output.Writer().Stats()
	decoded := func(from ...component) (n uint64) {
		for _, c := range from {
			n += total.decoded[c]
		}
		return n
	}
	all := uint64(0)
	for _, n := range total.decoded {
		all += n
	}
	modules := decoded(fromSyscheck, fromSyscollector, fromRootcheck, fromSCA, fromEventChannel, fromDBSync)
	var b strings.Builder
	b.WriteString("# State file for " + daemonName + "\n# THIS FILE WILL BE DEPRECATED IN FUTURE VERSIONS\n\n")
	count := func(comment, name string, n uint64) {
		fmt.Fprintf(&b, "# %s\n%s='%d'\n\n", comment, name, n)
	}
	count("Total events decoded", "total_events_decoded", all)
	count("Syscheck events decoded", "syscheck_events_decoded", decoded(fromSyscheck))
	count("Syscollector events decoded", "syscollector_events_decoded", decoded(fromSyscollector))
	count("Rootcheck events decoded", "rootcheck_events_decoded", decoded(fromRootcheck))
	count("Security configuration assessment events decoded", "sca_events_decoded", decoded(fromSCA))
	count("Winevt events decoded", "winevt_events_decoded", decoded(fromEventChannel))
	count("Database synchronization messages dispatched", "dbsync_messages_dispatched", decoded(fromDBSync))
	count("Other events decoded", "other_events_decoded", all-modules)
	count("Events processed (Rule matching)", "events_processed", total.processed)
	count("Events received", "events_received", total.received)
	count("Events dropped", "events_dropped", lostRecords(&written))
	count("Alerts written to disk", "alerts_written", written.Alerts)
	count("Firewall alerts written to disk", "firewall_written", written.Firewall)
	count("FTS alerts written to disk", "fts_written", 0)
	sizes := &s.c.Settings.Options.Queues
	for _, q := range []struct {
		comment, name string
		size          int
		usage         float64
	}{
		{"Syscheck queue", "syscheck_queue", sizes.Syscheck, 0},
		{"Syscollector queue", "syscollector_queue", sizes.Syscollector, 0},
		{"Rootcheck queue", "rootcheck_queue", sizes.Rootcheck, 0},
		{"Security configuration assessment queue", "sca_queue", sizes.SCA, 0},
		{"Hostinfo queue", "hostinfo_queue", sizes.Hostinfo, 0},
		{"Winevt queue", "winevt_queue", sizes.Winevt, 0},
		{"Database synchronization message queue", "dbsync_queue", sizes.DBSync, 0},
		{"Upgrade module message queue", "upgrade_queue", sizes.Upgrade, 0},
		{"Event queue", "event_queue", sizes.Event, s.usage()},
		{"Rule matching queue", "rule_matching_queue", sizes.Output, 0},
		{"Alerts log queue", "alerts_queue", sizes.Alerts, 0},
		{"Firewall log queue", "firewall_queue", sizes.Firewall, 0},
		{"Statistical log queue", "statistical_queue", sizes.Statistical, 0},
		{"Archives log queue", "archives_queue", sizes.Archives, 0},
	} {
		fmt.Fprintf(&b, "# %s\n%s_usage='%.2f'\n\n# %s size\n%s_size='%d'\n\n", q.comment, q.name, q.usage, q.comment, q.name, q.size)
	}
	return []byte(b.String())
}

package service

import (
	"fmt"
	"time"

	"testudo/internal/analysis/alerts/alertwriter"
)

// daemonName is the service's name in the statistics and the state file.
const daemonName = "wazuh-analysisd"

// breakdown holds event counts by component.
type breakdown struct {
	Agent        uint64  `json:"agent"`
	Agentless    *uint64 `json:"agentless,omitempty"` // omitted in per-agent statistics
	DBSync       uint64  `json:"dbsync"`
	Integrations struct {
		VirusTotal uint64 `json:"virustotal"`
	} `json:"integrations_breakdown"`
	Modules struct {
		AWS          uint64 `json:"aws"`
		Azure        uint64 `json:"azure"`
		CISCAT       uint64 `json:"ciscat"`
		Command      uint64 `json:"command"`
		Docker       uint64 `json:"docker"`
		GCP          uint64 `json:"gcp"`
		GitHub       uint64 `json:"github"`
		Logcollector struct {
			EventChannel uint64 `json:"eventchannel"`
			EventLog     uint64 `json:"eventlog"`
			MacOS        uint64 `json:"macos"`
			Others       uint64 `json:"others"`
		} `json:"logcollector_breakdown"`
		Office365     uint64 `json:"office365"`
		MSGraph       uint64 `json:"ms-graph"`
		OSCAP         uint64 `json:"oscap"`
		Osquery       uint64 `json:"osquery"`
		Rootcheck     uint64 `json:"rootcheck"`
		SCA           uint64 `json:"sca"`
		Syscheck      uint64 `json:"syscheck"`
		Syscollector  uint64 `json:"syscollector"`
		Upgrade       uint64 `json:"upgrade"`
		Vulnerability uint64 `json:"vulnerability"`
	} `json:"modules_breakdown"`
	Monitor uint64  `json:"monitor"`
	Remote  uint64  `json:"remote"`
	Syslog  *uint64 `json:"syslog,omitempty"` // omitted in per-agent statistics
}

func newBreakdown(n *[componentCount]uint64, single bool) *breakdown {
	var b breakdown
	b.Agent, b.DBSync, b.Integrations.VirusTotal = n[fromAgent], n[fromDBSync], n[fromVirusTotal]
	b.Monitor, b.Remote = n[fromMonitor], n[fromRemote]
	if !single {
		b.Agentless, b.Syslog = &n[fromAgentless], &n[fromSyslog]
	}
	m := &b.Modules
	m.AWS, m.Azure, m.CISCAT, m.Command, m.Docker = n[fromAWS], n[fromAzure], n[fromCISCAT], n[fromCommand], n[fromDocker]
	m.GCP, m.GitHub, m.Office365, m.MSGraph, m.OSCAP = n[fromGCP], n[fromGitHub], n[fromOffice365], n[fromMSGraph], n[fromOSCAP]
	m.Osquery, m.Rootcheck, m.SCA, m.Syscheck = n[fromOsquery], n[fromRootcheck], n[fromSCA], n[fromSyscheck]
	m.Syscollector, m.Upgrade, m.Vulnerability = n[fromSyscollector], n[fromUpgrade], n[fromVulnerability]
	l := &m.Logcollector
	l.EventChannel, l.EventLog, l.MacOS = n[fromEventChannel], n[fromEventLog], n[fromMacOS]
	l.Others = n[fromOthers] + n[fromHostInfo]
	return &b
}

// written holds the number of records written to each log file.
type written struct {
	Alerts   uint64  `json:"alerts"`
	Archives uint64  `json:"archives"`
	Firewall uint64  `json:"firewall"`
	FTS      *uint64 `json:"fts,omitempty"`   // omitted in per-agent statistics
	Stats    *uint64 `json:"stats,omitempty"` // omitted in per-agent statistics
}

// queue describes one of Wazuh's internal queues in the statistics. Testudo doesn't
// have these queues, and reports all its waiting events under "others".
type queue struct {
	Size  int     `json:"size"`
	Usage float64 `json:"usage"`
}

type events struct {
	Processed uint64  `json:"processed"`
	Received  *uint64 `json:"received,omitempty"` // omitted in per-agent statistics
	Breakdown struct {
		Decoded *breakdown `json:"decoded_breakdown"`
		Dropped *breakdown `json:"dropped_breakdown,omitempty"`
	} `json:"received_breakdown"`
	Written written `json:"written_breakdown"`
}

type statMetrics struct {
	Bytes struct {
		Received uint64 `json:"received"`
	} `json:"bytes"`
	Events events `json:"events"`
	Queues struct {
		Alerts       queue `json:"alerts"`
		Archives     queue `json:"archives"`
		DBSync       queue `json:"dbsync"`
		EventChannel queue `json:"eventchannel"`
		Firewall     queue `json:"firewall"`
		FTS          queue `json:"fts"`
		HostInfo     queue `json:"hostinfo"`
		Others       queue `json:"others"`
		Processed    queue `json:"processed"`
		Rootcheck    queue `json:"rootcheck"`
		SCA          queue `json:"sca"`
		Stats        queue `json:"stats"`
		Syscheck     queue `json:"syscheck"`
		Syscollector queue `json:"syscollector"`
		Upgrade      queue `json:"upgrade"`
	} `json:"queues"`
}

// stats returns the reply to the "getstats" command.
func (s *Service) stats() any {
	total := s.totals()
	var m statMetrics
	m.Bytes.Received = total.bytes
	m.Events.Processed, m.Events.Received = total.processed, &total.received
	m.Events.Breakdown.Decoded = newBreakdown(&total.decoded, false)
	files := s.output.Writer().Stats()
	// We don't know which component a dropped event came from. Report them all under
	// logcollector's "others", since most events are plain log lines.
	m.Events.Breakdown.Dropped = newBreakdown(&[componentCount]uint64{fromOthers: lostRecords(&files)}, false)
	m.Events.Written = written{
		Alerts: files.Alerts, Archives: files.Archives, Firewall: files.Firewall, FTS: new(uint64), Stats: new(uint64),
	}
	q, sizes := &m.Queues, &s.c.Settings.Options.Queues
	q.Alerts.Size, q.Archives.Size, q.DBSync.Size, q.EventChannel.Size = sizes.Alerts, sizes.Archives, sizes.DBSync, sizes.Winevt
	q.Firewall.Size, q.FTS.Size, q.HostInfo.Size, q.Processed.Size = sizes.Firewall, sizes.FTS, sizes.Hostinfo, sizes.Output
	q.Rootcheck.Size, q.SCA.Size, q.Stats.Size, q.Syscheck.Size = sizes.Rootcheck, sizes.SCA, sizes.Statistical, sizes.Syscheck
	q.Syscollector.Size, q.Upgrade.Size = sizes.Syscollector, sizes.Upgrade
	q.Others = queue{sizes.Event, s.usage()}
	return struct {
		Uptime    int64       `json:"uptime"`
		Timestamp int64       `json:"timestamp"`
		Name      string      `json:"name"`
		Metrics   statMetrics `json:"metrics"`
	}{s.started.Unix(), time.Now().Unix(), daemonName, m}
}

// lostRecords returns the number of lost events. Events are lost only when a log file stays
// unwritable for too long. An event that is missing from several files should count
// once, so the result is the maximum over the files, not the sum.
func lostRecords(s *alertwriter.Stats) uint64 {
	return max(s.DroppedArchives, s.DroppedFirewall)
}

// usage returns the fraction of the spool that is in use, from 0 to 1.
func (s *Service) usage() float64 {
	st := s.spool.Statistics()
	return min(1, float64(st.Used)/float64(max(st.Limit, 1)))
}

type agentStats struct {
	Uptime  int64 `json:"uptime"`
	ID      int   `json:"id"`
	Metrics struct {
		Events events `json:"events"`
	} `json:"metrics"`
}

// agentStats returns the reply to the "getagentsstats" command for the given agents.
// Agents without events are left out.
func (s *Service) agentStats(ids []int) any {
	agents := []agentStats{}
	for _, id := range ids {
		c, ok := s.agent(fmt.Sprintf("%03d", id))
		if !ok {
			continue
		}
		a := agentStats{Uptime: c.since, ID: id}
		a.Metrics.Events.Processed = c.processed
		a.Metrics.Events.Breakdown.Decoded = newBreakdown(&c.decoded, true)
		a.Metrics.Events.Written = written{Alerts: c.alerts, Archives: c.archives, Firewall: c.firewall}
		agents = append(agents, a)
	}
	return struct {
		Timestamp int64        `json:"timestamp"`
		Name      string       `json:"name"`
		Agents    []agentStats `json:"agents"`
	}{time.Now().Unix(), daemonName, agents}
}

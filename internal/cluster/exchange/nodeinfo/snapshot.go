package nodeinfo

import (
	"time"

	"testudo/internal/cluster/exchange/agentgroups"
	"testudo/internal/cluster/exchange/agentinfo"
	"testudo/internal/cluster/exchange/filesync"
	"testudo/internal/cluster/transport/member"
)

// Snapshot is the state of one connected worker, including the synchronisation of its
// files, agent info and groups. The output of get_health, /status and "testudo doctor"
// is all built from it.
type Snapshot struct {
	member.Member
	Files  filesync.Status
	Info   agentinfo.Status
	Groups agentgroups.WorkerStatus

	HasInfo bool // false while the worker has no agent-info status; Info is then a placeholder
}

// Snapshot returns the state of a connected worker. A synchronisation that has no
// status for the worker yet is reported as idle.
func (m *Master) Snapshot(w member.Member) Snapshot {
	s := Snapshot{Member: w}
	var hasFiles bool
	if m.cfg.Files != nil {
		s.Files, hasFiles = m.cfg.Files.Status(w.Name)
	}
	if m.cfg.Info != nil {
		s.Info, s.HasInfo = m.cfg.Info.Status(w.Name)
	}
	if m.cfg.Groups != nil {
		s.Groups, _ = m.cfg.Groups.Status(w.Name)
	}
	s.Files.Free = s.Files.Free || !hasFiles
	s.Info.Free = s.Info.Free || !s.HasInfo
	return s
}

// LastHeard returns the time of the worker's last keep-alive. Before the first one it
// returns the time at which the worker connected, as Wazuh does.
func (s *Snapshot) LastHeard() time.Time {
	if s.LastKeepAlive.IsZero() {
		return s.Connected
	}
	return s.LastKeepAlive
}

// health returns the part of the snapshot that get_health shows.
func (s *Snapshot) health() *Status {
	f, changes, full := &s.Files, &s.Groups.Changes, &s.Groups.Full
	return &Status{
		IntegrityFree: f.Free, Check: Span{f.CheckStarted, f.CheckEnded}, Sync: Span{f.SyncStarted, f.SyncEnded},
		Files:         Files{f.Synced, f.Missing, f.Extra, f.Shared},
		AgentInfoFree: s.Info.Free, AgentInfo: Transfer{Span{s.Info.Started, s.Info.Ended}, s.Info.Chunks},
		Groups:        Transfer{Span{changes.Started, changes.Ended}, changes.Chunks},
		FullGroups:    Transfer{Span{full.Started, full.Ended}, full.Chunks},
		LastKeepAlive: s.LastHeard(),
	}
}

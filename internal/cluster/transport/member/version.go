package member

import (
	"fmt"
	"log/slog"
	"slices"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/logging"
)

// speaks reports whether the master accepts a worker of this version: a supported one, or
// the master's own.
func (m *Master) speaks(version string) bool {
	r, err := wazuhversion.Parse(version)
	return err == nil && (r.IsSupported() || r == m.cfg.Release.Get())
}

// refusalHint explains error 3031 in the master's log. It is empty for other errors.
func (m *Master) refusalHint(h session.Hello, err error) slog.Attr {
	if errcode.From(err).Code != errcode.WrongVersion {
		return slog.Attr{}
	}
	return slog.String("hint", fmt.Sprintf("the worker %s has version %s, but this master accepts only %s",
		h.Name, logging.Quote(shortened(h.Version)), wazuhversion.SupportedRange))
}

// warnOfUntested logs the first worker whose release is newer than any that Testudo knows.
func (m *Master) warnOfUntested(h session.Hello) {
	if r, _ := wazuhversion.Parse(h.Version); r.IsUntested() && r != m.cfg.Release.Get() {
		m.untested.Do(func() {
			m.memberLog(h.Name).Warn(fmt.Sprintf("The worker has version %s, which this Testudo wasn't tested with. "+
				"It is treated like %s; upgrade Testudo if something fails.", r, wazuhversion.Newest))
		})
	}
}

// WorkersWithLongHashes returns the connected Wazuh workers whose release hashes an agent's groups
// in another way than Testudo does.
func (m *Master) WorkersWithLongHashes() []Peer {
	if m.cfg.Chooser == nil {
		return nil
	}
	peers, _ := m.peers()
	return slices.DeleteFunc(peers, func(p Peer) bool { return !p.isWazuh || !p.Version.HasLongGroupHashes() })
}

// OlderWorkers returns the connected workers whose release is so old that they may refuse
// agents which the master admits. A worker's settings can still allow those agents. The
// oldest release comes first.
func (m *Master) OlderWorkers() []Peer {
	if m.cfg.Chooser == nil {
		return nil
	}
	peers, _ := m.peers()
	return m.olderWorkers(peers)
}

func (m *Master) olderWorkers(peers []Peer) []Peer {
	own := m.cfg.Release.Get()
	return slices.DeleteFunc(slices.Clone(peers), func(p Peer) bool { return p.unsure || p.Absent || !p.Version.RefusesAgentsOf(own) })
}

// warnOfOlder logs a warning for each of OlderWorkers, once per connection. The worker
// itself refuses the agents, so the master never sees them.
func (m *Master) warnOfOlder(peers []Peer) {
	older := m.olderWorkers(peers)
	for _, p := range older {
		if !slices.ContainsFunc(m.rise.older, func(known Peer) bool { return known.Name == p.Name }) {
			text, remedy := DescribeOlder(p.Name+" ("+p.Version.String()+")", m.cfg.Release.Get())
			m.cfg.Log.Warn("Check the version: "+text+".", "hint", remedy)
		}
	}
	m.rise.older = older
}

// DescribeOlder returns two texts: how the OlderWorkers affect agents, and what the
// operator can do. Both are in lower case and have no full stop.
func DescribeOlder(workers string, own wazuhversion.Release) (text, remedy string) {
	return fmt.Sprintf("this master admits agents up to %d.%d, but by default a worker refuses agents that are newer than itself: %s", own.Major, own.Minor, workers),
		"upgrade the worker, send newer agents to other nodes, or set <agents><allow_higher_versions> to yes in <remote> and <auth> of the worker's etc/ossec.conf"
}

package agentapi

import (
	"context"
	"strings"

	"testudo/internal/api/call/query"
	"testudo/internal/installation/agent"
)

// Host describes an agent and its operating system.
type Host struct {
	ID agent.ID
	Presence
	Groups       []string
	HasConnected bool
	Added        int64  // Unix time of its enrolment
	Platform     string // such as "ubuntu" or "windows"; "" if it is unknown
	IsLinux      bool
	Version      string // such as "Wazuh v4.14.7"; "" if it is unknown
}

// Hosts returns all agents but the manager, by id. It doesn't check permissions.
func (a *API) Hosts(ctx context.Context) ([]Host, error) {
	if a.cfg.Database == nil {
		return nil, errNoDatabase
	}
	if err := a.checkCaughtUp(); err != nil {
		return nil, err
	}
	presence := a.presenceReader()
	columns := presence.columns(groupsColumn) +
		", connection_status <> 'never_connected', date_add, ifnull(os_platform, ''), ifnull(os_uname LIKE 'Linux%', 0), " +
		"substr(ifnull(version, ''), 1, 40)"
	s := query.Statement{SQL: "SELECT " + columns + " FROM agent WHERE id > 0 ORDER BY id", Columns: 11}
	var hosts []Host
	err := a.cfg.Database.Rows(ctx, s, func(r Row) error {
		h := Host{
			ID:           agent.ID(r.Int64(0)),
			Presence:     presence.read(r),
			HasConnected: r.Int64(6) != 0,
			Added:        r.Int64(7),
			Platform:     presence.text(r, 8),
			IsLinux:      r.Int64(9) != 0,
			Version:      presence.text(r, 10),
		}
		if !r.Null(5) {
			h.Groups = strings.Split(presence.text(r, 5), ",")
		}
		hosts = append(hosts, h)
		return nil
	})
	return hosts, dbError(err)
}

// GroupNames returns the names of all groups. It doesn't check permissions.
func (a *API) GroupNames() ([]string, error) { return a.groupList() }

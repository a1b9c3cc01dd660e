package node

import (
	"context"
	"fmt"
	"net/netip"
	"time"

	"testudo/internal/agents/enrol/registrar"
	"testudo/internal/api/access/audit"
	"testudo/internal/api/web/httpapi"
	"testudo/internal/api/web/operation"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/identity"
	"testudo/internal/node/services"
)

// auditLog holds the node's record of logins and changes.
type auditLog struct {
	service
	trail     *audit.Log
	allowsAPI bool // the API is embedded, and the log's file is open
}

// newAuditLog opens the audit log. If its file can't be opened, the node starts without the API.
func newAuditLog(b *base, roles *roleSwitch) (*auditLog, error) {
	s := &auditLog{stage: stageHTTP, allowsAPI: b.plan.Embeds(config.APIService)}
	if b.plan.Of(config.APIService).Mode == services.Off {
		// api.yaml is invalid. The caller of New has logged the error.
		b.health.Raise(httpapi.Unserved, fmt.Sprintf("The API isn't served: %v.", b.cfg.APIError),
			"Correct the file, check it with 'testudo node -t', and restart the node.")
	}
	cfg := audit.Config{
		Home: b.cfg.Home, Node: b.cfg.Cluster.NodeName, Log: b.taskLog("API"), Health: b.health,
		IsUser: roles.hasUser, MasterRecords: roles.masterRecords,
	}
	trail, err := audit.Open(cfg)
	if err != nil {
		if s.allowsAPI {
			reportAPILogs(b, err)
		}
		s.allowsAPI = false
		cfg.WithoutFile = true
		trail, err = audit.Open(cfg)
	}
	if err != nil {
		return s, err
	}
	s.trail = trail
	s.onClose(trail.Close)
	s.run("audit log", trail.Run)
	return s, nil
}

// newRecords builds the service that passes the audit log's events to the analysis.
func newRecords(b *base, from *auditLog, to *analysis) *service {
	var spool audit.Spool = audit.Socket(to.events.Submit)
	if to.analyser != nil {
		spool = to.analyser.Spool()
	}
	s := new(service)
	s.run("records of changes", func(ctx context.Context) error { return from.trail.Deliver(ctx, spool, b.notifier) })
	return s
}

// hasUser implements audit.Config.IsUser.
func (s *roleSwitch) hasUser(name string) bool {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	m := s.master()
	if m == nil {
		w := s.latest().worker // a joined worker may not list the users
		return w != nil && !w.requests.MasterRecords() && operation.MasterHasUser(ctx, w.requests, name)
	}
	users, err := m.users.Read(ctx)
	return err == nil && users.User(name) != nil
}

// masterRecords implements audit.Config.MasterRecords.
func (s *roleSwitch) masterRecords() bool {
	w := s.latest().worker
	return w != nil && w.requests.MasterRecords()
}

// enrolled implements registrar.MasterConfig.Changed.
func (s *auditLog) enrolled(c registrar.Change) {
	e := audit.Entry{
		Via:     c.Worker,
		Action:  "enrolment",
		Change:  audit.Routine.Titled("Enrol agent"),
		Outcome: audit.Success,
	}
	if c.IsRemoval {
		e.Title = "Remove agents"
	}
	if c.IsRestricted {
		e.Change = audit.Anonymous.Titled("Enrol agent without a credential")
	}
	e.Address, _ = netip.ParseAddr(c.Client) // Wazuh's workers state none
	var pairs audit.Pairs
	pairs.Add("agent", c.Name)
	pairs.Add("id", c.ID)
	pairs.Add("groups", c.Groups...)
	pairs.Add("withheld", c.Withheld...)
	pairs.Add("replaces", c.Replaced...)
	e.Object = pairs.String()
	s.trail.Record(e)
}

// expired implements monitor.Config.Removed.
func (s *auditLog) expired(id agent.ID, name string) {
	var pairs audit.Pairs
	pairs.Add("agent", name)
	pairs.Add("id", id.String())
	s.trail.Record(audit.Entry{
		Action:  "expiry",
		Object:  pairs.String(),
		Change:  audit.Routine.Titled("Remove long-disconnected agent"),
		Outcome: audit.Success,
	})
}

// expiredEphemeral records the removal of an ephemeral agent. The entry has no title, so it raises no alert.
func (s *auditLog) expiredEphemeral(id agent.ID, name string) {
	var pairs audit.Pairs
	pairs.Add("agent", name)
	pairs.Add("id", id.String())
	s.trail.Record(audit.Entry{Action: "expiry of ephemeral agent", Object: pairs.String(), Outcome: audit.Success})
}

// joined implements authority.MasterConfig.Joined.
func (s *auditLog) joined(node identity.Peer, invitation, from string) {
	var pairs audit.Pairs
	pairs.Add("node", node.Name)
	pairs.Add("role", string(node.Role))
	pairs.Add("invitation", invitation)
	address, _ := netip.ParseAddr(from) // the zero address if it isn't a TCP connection
	kind := audit.Access
	if node.Ephemeral { // an autoscaler adds several a day
		kind = audit.Routine
	}
	s.trail.Record(audit.Entry{
		Address: address,
		Action:  "join",
		Object:  pairs.String(),
		Change:  kind.Titled("Join node"),
		Outcome: audit.Success,
	})
}

// left implements departure.Master.Left.
func (s *auditLog) left(node string) {
	var pairs audit.Pairs
	pairs.Add("node", node)
	s.trail.Record(audit.Entry{
		Action:  "leave",
		Object:  pairs.String(),
		Change:  audit.Routine.Titled("Remove ephemeral worker"),
		Outcome: audit.Success,
	})
}

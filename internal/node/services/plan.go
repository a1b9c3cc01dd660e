// Package services decides which services a node runs itself and which it leaves to Wazuh's
// daemons (docs/reference/wazuh.md#daemons). The table of services is in package config.
package services

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"slices"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/selfrepair"
	"testudo/internal/platform/status"
)

// steppedAside means that a daemon has taken its work back
// (docs/reference/wazuh.md#another-process-takes-a-socket).
var steppedAside = status.Declaration{
	Name:     "stepped-aside-",
	Subject:  "DAEMON",
	Severity: status.Warning,
	Title:    "Another process has taken over a service",
}

// Mode says whether a service runs in the node, in another process or not at all.
type Mode int

// The modes.
const (
	Embedded Mode = iota // the node does the work
	External             // another process does the work
	Off                  // the service is assigned to the node, but can't run
)

// Reason says why a service has its Mode.
type Reason int

// The reasons. The last three override the configuration.
const (
	Configured    Reason = iota // the service's setting decides; for "auto", see config.Config.Runs
	Unusable                    // the service lacks its section, a valid api.yaml or the embedded agent database
	AlreadyServed               // another process served its socket when the node started
	Taken                       // another process took over the service while the node was running
	NoSocket                    // the node couldn't open its socket
)

// Decision records how one service is provided (its Mode), and why.
type Decision struct {
	Service config.Service
	Mode    Mode
	Reason  Reason
	Cause   error // only for Taken and NoSocket
}

// Plan has a Decision for each service. It is immutable: the methods that leave services to
// other processes return a new plan.
type Plan struct {
	cfg      *config.Config
	left     []Decision
	standIns []string
}

// NewPlan returns the plan that follows from a configuration and the home's installed programs.
func NewPlan(cfg *config.Config) Plan { return newPlan(cfg, nil) }

func newPlan(cfg *config.Config, left []Decision) Plan {
	p := Plan{cfg: cfg, left: left}
	p.standIns = p.findStandIns()
	return p
}

// Config returns the configuration with this plan's decisions applied. If the plan
// overrides any service, the result is a copy of the configuration passed to NewPlan.
func (p Plan) Config() *config.Config { return p.cfg }

// For returns the plan for a configuration that has been reread from that of p.
func (p Plan) For(cfg *config.Config) Plan { return newPlan(cfg, p.left) }

// Of returns the decision about a service.
func (p Plan) Of(s config.Service) Decision {
	if i := slices.IndexFunc(p.left, func(d Decision) bool { return d.Service == s }); i >= 0 {
		return p.left[i]
	}
	switch cfg := p.cfg; {
	case !cfg.Runs(s):
		return Decision{Service: s, Mode: External}
	case s == config.EnrolmentService && !cfg.Enrols(), s == config.ListenerService && !cfg.Listens(),
		s == config.APIService && !cfg.ServesAPI(), s == config.UpgradeService && !cfg.Runs(config.AgentDBService):
		return Decision{Service: s, Mode: Off, Reason: Unusable}
	}
	return Decision{Service: s, Mode: Embedded}
}

// Embeds reports whether the node runs a service itself.
func (p Plan) Embeds(s config.Service) bool { return p.Of(s).Mode == Embedded }

// AcceptsAgents reports whether the node opens a port for agents.
func (p Plan) AcceptsAgents() bool {
	return p.Embeds(config.ListenerService) && p.cfg.Remote.Secure != nil
}

// ReceivesEvents reports whether agents or devices send events to this machine, through the
// embedded or an external listener.
func (p Plan) ReceivesEvents() bool { return p.Of(config.ListenerService).Mode != Off }

// Left returns the decisions that override the configuration, oldest first.
func (p Plan) Left() []Decision { return p.left }

func (p Plan) leave(s config.Service, why Reason, cause error) Plan {
	return newPlan(p.cfg.WithExternal(s), append(slices.Clip(p.left), Decision{s, External, why, cause}))
}

// LeaveServed makes the analysis and the listener external if other processes already serve
// their sockets. It skips a service that a configuration file sets explicitly. This keeps a
// node that has been running beside Wazuh's daemons from taking over their work after an
// upgrade. The caller must make sure that no node is running in the home.
func (p Plan) LeaveServed(ctx context.Context) Plan {
	for _, s := range []config.Service{config.AnalysisService, config.ListenerService} {
		if p.cfg.Runs(s) && p.cfg.IsBuiltIn(s.Setting()) && IsServed(ctx, p.cfg.Home, s) {
			p = p.leave(s, AlreadyServed, nil)
		}
	}
	return p
}

// StepAside returns a plan that no longer runs the services in taken, because other
// processes have taken them over.
func (p Plan) StepAside(taken []*selfrepair.TakenError) Plan {
	for _, t := range taken {
		if s, ok := config.ServiceOf(t.Daemon); ok {
			p = p.leave(s, Taken, t)
		}
	}
	return p
}

// WithoutExecd leaves active responses to another process, because the node couldn't open their
// socket.
func (p Plan) WithoutExecd(cause error) Plan { return p.leave(config.ExecService, NoSocket, cause) }

// Warning returns the operator's warning for a service that the node leaves to another
// process (see Plan.Left).
func (d Decision) Warning() string {
	setting := d.Service.Setting() + " to external in " + layout.Settings
	_, socket := d.Service.Socket()
	switch d.Reason {
	case AlreadyServed:
		return "Another program, such as the " + d.Service.Daemon() + " of this installation, serves " + socket +
			". This node leaves that work to it. To confirm, set " + setting + "; to have the node do it, stop the program and restart the node."
	case NoSocket:
		return "This node doesn't run active responses on its machine, because it can't serve " + socket +
			". If another process does, set " + setting + "."
	default:
		return fmt.Sprintf("This node has left the work of %s to another process, because %v.", d.Service.Daemon(), d.Cause)
	}
}

// Warn logs d.Warning. If another process already runs the service, it also raises a health
// condition.
func (d Decision) Warn(log *slog.Logger, health *status.Board) {
	switch d.Reason {
	case Taken:
		remedy := fmt.Sprintf("Set %s to external in %s, or stop that process. Then restart the node.", d.Service.Setting(), layout.Settings)
		health.Raise(steppedAside.For(d.Service.Daemon()), d.Warning(), remedy)
		log.Warn(d.Warning() + " " + remedy)
	case NoSocket:
		log.Warn(d.Warning(), "err", d.Cause)
	default:
		log.Warn(d.Warning())
	}
}

// IsServed reports whether a process accepts connections at the socket of a service. It
// sends nothing. It returns false for a service that has no socket.
func IsServed(ctx context.Context, home string, s config.Service) bool {
	network, socket := s.Socket()
	if socket == "" {
		return false
	}
	conn, err := new(net.Dialer).DialContext(ctx, network, filepath.Join(home, socket))
	if err != nil {
		return false
	}
	_ = conn.Close() // ignore the error: nothing was written
	return true
}

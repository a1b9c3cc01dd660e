package serve

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"testudo/internal/cluster/exchange/balance"
	"testudo/internal/installation/config"
	"testudo/internal/installation/eventloss"
	"testudo/internal/installation/lastgood"
	"testudo/internal/installation/layout"
	"testudo/internal/node"
	"testudo/internal/node/preflight"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/handover"
	"testudo/internal/platform/sdnotify"
	"testudo/internal/platform/unixsock"
)

// This file passes the node's sockets to its successor; see package handover. The cause of the stop decides which
// sockets stay open, and who holds them:
//
//   - a restart within the process: ports and connections, held by the process;
//   - a signal while var/run/handover is served: ports and connections, held by "testudo restart";
//   - a signal while "systemctl list-jobs" shows a restart of the service: ports and connections, held by systemd's
//     file descriptor store;
//   - a signal under systemd, if systemctl fails: only the ports, held by that store;
//   - any other signal, a failure or a crash: nothing.

// surveyTimeout limits the question whether other nodes take agents.
const surveyTimeout = 2 * time.Second

// inherit takes over the sockets that the previous process has left with systemd, or with
// "testudo restart".
func (r *runner) inherit() (err error) {
	parcels := sdnotify.TakeStored()
	holder := filepath.Join(r.Config.Home, layout.HandoverSocket)
	if parcel, _ := handover.Swap(holder, nil); parcel != nil { // usually there is no holder
		parcels = append(parcels, parcel)
	}
	for _, parcel := range parcels {
		err = errors.Join(err, r.sockets.Import(parcel))
	}
	return err
}

// prepareStop makes the sockets of a running node outlive it, if a restart follows. Otherwise an
// ephemeral worker leaves the cluster. process has ended if the process must exit.
func (r *runner) prepareStop(process context.Context, built node.Node) {
	ctx := context.WithoutCancel(process)
	cfg := built.Config()
	if r.findSuccessor(process, cfg) == handover.Nothing {
		built.Leave()
		return
	}
	built.LeaveBalancers(ctx, func() bool { return othersTakeAgents(ctx, cfg) })
	scope := r.findSuccessor(process, cfg) // a stop may have replaced the restart meanwhile
	if scope == handover.Connections && !keepsAgentPort(cfg) {
		scope = handover.Ports
	}
	if scope == handover.Nothing {
		built.Leave()
	} else {
		r.sockets.Keep(scope)
	}
}

// findSuccessor returns which sockets the stopping node may keep open. If the process must exit, it also
// sets r.deliver.
func (r *runner) findSuccessor(process context.Context, cfg *config.Config) handover.Scope {
	ctx := context.WithoutCancel(process)
	holder := filepath.Join(cfg.Home, layout.HandoverSocket)
	switch {
	case process.Err() == nil:
		return handover.Connections
	case unixsock.Probe(ctx, holder) == nil:
		r.deliver = func(parcel *os.File) error {
			earlier, err := handover.Swap(holder, parcel)
			earlier.Close()
			return err
		}
		return handover.Connections
	case !sdnotify.IsManaged():
		return handover.Nothing
	}
	r.deliver = sdnotify.Store
	switch isRestart, err := sdnotify.WillPassOn(ctx); {
	case err != nil:
		r.log.Logger().Debug("Can't ask systemd whether it restarts the node; agents must reconnect.", "error", err)
		return handover.Ports
	case isRestart:
		return handover.Connections
	}
	return handover.Nothing
}

func othersTakeAgents(ctx context.Context, cfg *config.Config) bool {
	ctx, cancel := context.WithTimeout(ctx, surveyTimeout)
	defer cancel()
	report, _ := ctl.New(cfg.Home).Balance(ctx, balance.Request{}) // in doubt, the agents stay
	isOtherOpen := func(s balance.State) bool { return s.IsOpen() && s.Node != cfg.Cluster.NodeName }
	return slices.ContainsFunc(report.Nodes, isOtherOpen)
}

// keepsAgentPort reports whether the settings on disk are valid, and have the same TCP port for
// agents. Otherwise nobody would read a kept connection.
func keepsAgentPort(running *config.Config) bool {
	next, problems := lastgood.Reread(running)
	if config.HasErrors(problems) || !next.Listens() {
		return false
	}
	before := running.Remote.Secure
	after := next.Remote.Secure
	if before == nil || after == nil {
		return false
	}
	return after.TCP && after.IPv6 == before.IPv6 && after.Address() == before.Address()
}

// build builds a node on the kept sockets.
func (r *runner) build(ctx context.Context, o node.Options) (node.Node, error) {
	r.sockets.Retain(preflight.KeptPorts(o.Config))
	built, err := node.New(ctx, o)
	if err == nil {
		r.sockets.Settle()
		r.reportLost()
	}
	return built, err
}

// passOn gives the kept sockets to the next process, or else closes them.
func (r *runner) passOn() {
	if r.deliver != nil {
		hasAgents := r.sockets.Scope() == handover.Connections && r.sockets.HasConns()
		if err := r.sockets.Export(r.deliver); err != nil {
			r.log.Logger().Warn("Can't pass the ports to the next process; agents are refused until it has started.",
				"error", err)
		} else if hasAgents {
			r.losses.BeginHandover()
		}
	}
	r.sockets.Close()
	r.reportLost()
}

func (r *runner) reportLost() {
	lost, isDataLost := r.sockets.TakeLost()
	if lost > 0 {
		r.log.Logger().Warn("Closed connections of agents that were kept for a restart; the events in them are lost.",
			"connections", lost)
	}
	if isDataLost {
		r.losses.Note()
	}
}

// openLosses opens the record of lost events, and adds the connections that the previous process has
// passed on in vain. inheritErr is the result of inherit.
func (r *runner) openLosses(inheritErr error) {
	r.losses = eventloss.Open(r.Config.Home, func() *slog.Logger { return r.log.Logger() })
	isLost := r.losses.EndHandover(r.sockets.HasConns())
	switch {
	case inheritErr != nil:
		r.log.Logger().Warn("Can't take over the sockets of the previous process; the events in them are lost.",
			"error", inheritErr)
		r.losses.Note()
	case isLost:
		r.log.Logger().Warn("The last restart didn't finish, so the agents' connections were closed; the events in them are lost.")
	}
}

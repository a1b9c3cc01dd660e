package node

import (
	"context"
	"fmt"
	"time"

	"testudo/internal/agents/remote"
	"testudo/internal/cluster/integrity"
	"testudo/internal/cluster/member"
	"testudo/internal/cluster/nodeinfo"
	"testudo/internal/cluster/why"
	"testudo/internal/installation/config"
)

// whyOfMaster adds the answer to why a node is behind or gone. It comes after
// masterOfAPI.
func (n *Node) whyOfMaster(files *integrity.Master, master func() *member.Master) member.Exchange {
	m := why.NewMaster(why.MasterConfig{
		Name: n.cfg.Cluster.NodeName, Snapshot: n.api.nodes.Snapshot, LeftOut: files.LeftOut,
		Board: n.board, Silence: n.cfg.Intervals.Master.MaxAllowedTimeWithoutKeepAlive, Started: time.Now(),
		Services: n.services, Registry: func() why.Registry { return master() },
		Forget: func(ctx context.Context, name string) (why.Outcome, error) {
			return n.forgetNode(ctx, master(), files, name)
		},
	})
	n.api.commands.Why, n.api.commands.Forget = m.Ask, m.Forget
	return m
}

// whyOfWorker is the same for a worker. It comes after workerOfAPI.
func (n *Node) whyOfWorker(files *integrity.Worker, link func() why.Link) member.Exchange {
	health := n.api.commands.Health
	var keys why.Enrolment
	if n.cfg.EnrolmentEmbedded() && n.cfg.Auth.RemoteEnrollment {
		keys = n.api.keys
	}
	w := why.NewWorker(why.WorkerConfig{
		Enrolment: keys, Name: n.cfg.Cluster.NodeName, Link: link, InStep: files.Ready, Board: n.board, Started: time.Now(),
		Services: n.services,
		Health: func(ctx context.Context) (nodeinfo.Health, error) {
			text, err := health(ctx, []byte("null"))
			if err != nil {
				return nodeinfo.Health{}, err
			}
			return nodeinfo.ParseHealth(text)
		},
	})
	n.api.commands.Why, n.api.commands.Forget = w.Ask, w.Forget
	return w
}

// services says how the listener and the analysis are. What is wrong with an embedded
// one stands on the board.
func (n *Node) services() []why.Finding {
	return []why.Finding{n.listenerFinding(), n.analysisFinding()}
}

func (n *Node) listenerFinding() why.Finding {
	switch s := n.listenerStatus(); {
	case s.Service == config.External:
		return externalFinding("Agents connect to another program", "services.listener", remote.CommandSocket, s.Running)
	case s.Port != nil && s.Running:
		return note("Agents connect at %s; %d are connected.", s.Port.Address, s.Port.Agents)
	case s.Port != nil:
		return note("The port for agents, %s, is not served yet.", s.Port.Address)
	}
	return note("Agents don't connect to this node: etc/ossec.conf has no section <remote> for them.")
}

func (n *Node) analysisFinding() why.Finding {
	switch s := n.analysisStatus(); {
	case s.Service == config.External:
		return externalFinding("Another program analyses events", "services.analysis", eventQueue, s.Running)
	case s.Running:
		return note("Events are analysed with %d rules: %d events and %d alerts since the start.", s.Events.Rules, s.Events.Received, s.Events.Alerts)
	}
	return note("No events are analysed until the ruleset is loaded.")
}

func note(format string, args ...any) why.Finding {
	return why.Finding{Severity: why.Note, Text: fmt.Sprintf(format, args...)}
}

// externalFinding is about a service that is left to another program.
func externalFinding(text, setting, socket string, running bool) why.Finding {
	if running {
		return note("%s (%s: external).", text, setting)
	}
	return why.Finding{
		Severity: why.Warning, Text: fmt.Sprintf("%s (%s: external), and nobody answers at %s.", text, setting, socket),
		Remedy: fmt.Sprintf("Start that program, or set %s to embedded in %s.", setting, config.SettingsPath),
	}
}

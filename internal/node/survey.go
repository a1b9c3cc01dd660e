package node

import (
	"testudo/internal/analysis/ruleset"
	"testudo/internal/api/dapi"
	"testudo/internal/api/survey"
	"testudo/internal/cluster/member"
	"testudo/internal/cluster/nodeinfo"
	"testudo/internal/cluster/why"
	"testudo/internal/installation/certificate"
	"testudo/internal/installation/config"
)

// newSurvey builds the service that collects the cluster's state for the operators'
// page. Every node has one, because a node without the HTTP API is asked too.
func (n *Node) newSurvey() *survey.Service {
	cfg := survey.Config{
		Node: n.cfg.Cluster.NodeName, Home: n.home, States: n.states, Health: n.clusterHealth, Own: n.vitals,
		Calls: func() dapi.Caller { return n.api.requests },
	}
	if n.cfg.AnalysisEmbedded() {
		cfg.Events = func() uint64 { return n.analysis.service.Statistics().Received }
	}
	if n.cfg.Cluster.Role == config.Worker {
		cfg.Worker = &survey.WorkerConfig{
			Link:            func() why.Link { return n.worker },
			MasterIsTestudo: func() bool { return n.api.testudoMaster() },
		}
	} else {
		cfg.Master = &survey.MasterConfig{
			Workers: n.workerSnapshots,
			Absent:  func() []member.Departure { return n.master.Absent() },
			Reports: func() []why.Report { return n.api.reports() },
		}
	}
	n.api.survey = survey.New(cfg)
	return n.api.survey
}

func (n *Node) workerSnapshots() []nodeinfo.Snapshot {
	members := n.master.Members()
	snapshots := make([]nodeinfo.Snapshot, len(members))
	for i, w := range members {
		snapshots[i] = n.api.nodes.Snapshot(w)
	}
	return snapshots
}

// vitals returns what the node's components know for a survey.
func (n *Node) vitals() survey.Vitals {
	v := survey.Vitals{Conditions: n.board.All()}
	if port := n.listenerStatus().Port; port != nil {
		v.Agents = port.Agents
	}
	if n.cfg.EnrolmentEmbedded() && n.cfg.Auth.RemoteEnrollment {
		if info, err := certificate.ReadInfo(n.cfg.Home, n.cfg.Auth.Certificate); err == nil {
			v.Certificate = info.NotAfter
		}
	}
	if n.analysis.service != nil {
		state := n.analysis.service.Ruleset()
		v.Ruleset = &survey.Ruleset{Rules: state.Rules, Loaded: state.Loaded}
		if p := state.Fault; p != nil {
			v.Ruleset.Fault = &survey.Fault{Line: p.Line, Reason: p.Text}
			if p.File != "" {
				v.Ruleset.Fault.Path = ruleset.HomePath(n.cfg.Home, p.File)
			}
		}
	}
	return v
}

package node

import (
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/page/survey"
	"testudo/internal/installation/certificate"
)

// surveyConfig returns what the service that collects the cluster's state for the
// operators' page needs in both roles. Every node has one, because a node without the HTTP
// API is asked too.
func (n *Node) surveyConfig() survey.Config {
	cfg := survey.Config{Node: n.cfg.Cluster.NodeName, Home: n.home, States: n.states, Own: n.vitals}
	if n.cfg.AnalysisEmbedded() {
		cfg.Events = func() uint64 { return n.analysis.service.Statistics().Received }
	}
	return cfg
}

// newSurvey builds a role's survey. Either master or worker is nil.
func (n *Node) newSurvey(r *role, master *survey.MasterConfig, worker *survey.WorkerConfig) *survey.Service {
	cfg := n.surveyConfig()
	cfg.Master, cfg.Worker, cfg.Health = master, worker, r.clusterHealth
	cfg.Calls = func() dapi.Caller { return r.requests }
	return n.api.survey.With(cfg)
}

// vitals returns what the node's components know for a survey.
func (n *Node) vitals() survey.Vitals {
	v := survey.Vitals{Conditions: n.board.All(), Election: n.election(), Eligible: n.knownEligible()}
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

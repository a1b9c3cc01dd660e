package node

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/localsock"
	"testudo/internal/api/functions"
	"testudo/internal/api/functions/alertapi"
	"testudo/internal/api/functions/inbox"
	"testudo/internal/api/functions/securityapi"
	"testudo/internal/api/webui/clusterview"
	"testudo/internal/cluster/exchange/balance"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/cluster/exchange/nodeinfo"
	"testudo/internal/cluster/exchange/noderestart"
	"testudo/internal/cluster/exchange/sharedkey"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/feature/alertcoverage"
	"testudo/internal/feature/sourcewatch"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/logging"
)

// workerAPI builds a worker's handlers for requests from local programs. It returns the
// components that need the connection to the master.
func (s *roleRunner) workerAPI(r *role) ([]member.Exchange, error) {
	w := r.worker
	nodes := nodeinfo.NewWorker(nodeinfo.WorkerConfig{Tree: s.files.tree, Items: s.cfg.Items})
	w.reasons = s.workerWhy(r)
	w.identities = s.workerAuthority(r)
	r.survey = s.functions.surveyOf(r, nil, &clusterview.WorkerConfig{Link: w.link, MasterIsTestudo: func() bool { return w.requests.MasterIsTestudo() }})
	registry, err := s.functions.registry(s.base, r, functions.Deps{
		Nodes: nodes,
		Parts: []functions.Part{
			securityapi.New(nil, nil),
			alertapi.Functions{Store: s.functions.alerts},
			(*inbox.Book)(nil),
			r.survey,
			s.fleet(r),
		},
	})
	if err != nil {
		return nil, err
	}
	w.requests = dapi.NewWorker(s.functions.requestsConfig(s.base), registry)
	r.requests, r.nodeNames = w.requests, nodes.Names
	restarts := &noderestart.Worker{Node: s.restarts, FollowState: func() (bool, string) { return w.settings.FollowState() }}
	w.balance = &balance.Worker{Name: s.cfg.Cluster.NodeName, Node: s.agentPort}
	w.drops = s.workerDrops()
	w.sources = &sourcewatch.Worker{Node: s.ownSources()}
	w.holdings = &alertcoverage.Worker{Shelf: s.functions.shelf, Home: s.home}
	marks := inbox.NewCopy()
	s.functions.alerts.UseInbox(marks)
	r.commands = localsock.Commands{
		Nodes:    nodes.GetNodes,
		Health:   nodes.GetHealth,
		Hash:     nodes.GetHash,
		Operator: w.handlers(s.nameMaster(w, nodes)),
		DAPI:     w.requests.Handle,
		StandsIn: w.requests.StandsIn,
		Relayed:  true,
		Reload:   func() error { return s.askReload(w) },
		Connected: func() error {
			if w.isConnected() {
				return nil
			}
			return errcode.New(errcode.NotConnected, nil)
		},
	}
	return []member.Exchange{
		nodes, w.requests, w.daemons, s.tokens, &sharedkey.Worker{Holder: s.key}, w.reasons, w.identities,
		restarts, w.balance, w.drops, w.sources, w.holdings, marks, s.pruner(), &w.relay,
	}, nil
}

// nameMaster returns the handler of a command that only the master answers.
func (s *roleRunner) nameMaster(w *workerRole, nodes *nodeinfo.Worker) operator.Handler {
	return func(ctx context.Context, _ []byte) ([]byte, error) {
		master, _ := s.election.standbyOf()
		if master = cmp.Or(master, w.identities.MasterName()); master == "" { // a worker with the shared key has to ask
			if found, _, _ := nodes.Nodes(ctx, nodeinfo.NodeFilter{Type: "master"}); len(found) > 0 {
				master = logging.Quote(found[0].Name)
			}
		}
		return nil, fmt.Errorf("this node isn't the master; run the command on the master, %s", cmp.Or(master, w.member.MasterAddress()))
	}
}

// workerWhy builds a worker's handlers for `doctor` and `ctl forget`.
func (s *roleRunner) workerWhy(r *role) *health.Worker {
	w := r.worker
	c := health.WorkerConfig{
		Name:       s.cfg.Cluster.NodeName,
		Link:       w.link,
		InStep:     w.files.Ready,
		Health:     r.health,
		Recheck:    s.recheck,
		Started:    time.Now(),
		Components: s.metrics,
		NodeHealth: r.clusterHealth,
	}
	if s.cfg.CanEnrol() {
		c.Enrolment, c.IsPortOpen = w.enrolments, func() bool { return opensEnrolPort(s.current()) }
	}
	return health.NewWorker(c)
}

// link returns the state of the connection to the master.
func (w *workerRole) link() health.Link { return w.member }

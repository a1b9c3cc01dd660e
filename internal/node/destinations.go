package node

import (
	"context"
	"time"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/api/functions"
	"testudo/internal/api/functions/destinationapi"
	"testudo/internal/api/functions/settingsapi"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/config"
)

// ownDestinations gives a role access to this node's destinations of alerts.
func (s *roleRunner) ownDestinations() destinationapi.Node {
	build := func(cfg *config.Config) (all []forward.Destination, _ error) {
		for _, n := range notifiers {
			destinations, err := n.destinations(s.base, cfg, hideAnswers)
			if err != nil {
				return nil, err
			}
			if s.plan.Embeds(n.service) {
				all = append(all, destinations...)
			}
		}
		return all, nil
	}
	return destinationapi.Node{Settings: s.current, Pool: s.deliveries, Build: build}
}

// masterDestinations builds the API's functions that add, edit, list, test and remove destinations.
func (s *roleRunner) masterDestinations(_ context.Context, r *role) (rolePart, error) {
	m := r.master
	m.destinations = destinationapi.New(destinationapi.Config{
		Node: s.ownDestinations(), Changes: m.changes, Cluster: m.cluster, Store: r.tables.Store(destinationapi.Table),
	})
	return rolePart{functions: []functions.Part{m.destinations}, tasks: s.watchDestinationGroups(r, 0)}, nil
}

// workerDestinations builds the answers to the master, and functions that only say that they need it.
func (s *roleRunner) workerDestinations(_ context.Context, r *role) (rolePart, error) {
	needsMaster := destinationapi.New(destinationapi.Config{Changes: settingsapi.New(settingsapi.Config{})})
	return rolePart{
		exchanges: []member.Exchange{s.ownDestinations()},
		functions: []functions.Part{needsMaster},
		tasks:     s.watchDestinationGroups(r, destinationapi.WorkerPatience),
	}, nil
}

func (s *roleRunner) watchDestinationGroups(r *role, patience time.Duration) []task {
	run := func(ctx context.Context) error { return s.ownDestinations().WatchGroups(ctx, r.health, patience) }
	return []task{{"groups of destinations", run}}
}

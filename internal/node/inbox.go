package node

import (
	"context"
	"time"

	"testudo/internal/api/functions"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/inbox"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/retentiondelay"
)

// masterInbox builds the master's record of who deals with which alerts.
func (s *roleRunner) masterInbox(_ context.Context, r *role) (rolePart, error) {
	f := s.functions
	end := inbox.NewStore(inbox.Config{
		Home:     s.home,
		Tables:   r.tables,
		Visible:  f.alerts.VisibleTo,
		IsFormer: s.db.resolver(s.base).IsFormer,
		Log:      s.taskLog("Inbox"),
		HasDay:   func(node string, day int) bool { return r.master.coverage.HasDay(node, day) },
		RetentionDays: func() int {
			if s.current().Testudo.Retention.MaxSize.IsSet() { // it can delete any past day
				return 1
			}
			return retentiondelay.DaysInForce(s.current(), false)
		},
		OldestAlert: func(ctx context.Context) time.Time {
			everywhere := alertsearch.ClusterConfig{
				Node:    s.cfg.Cluster.NodeName,
				Calls:   r.requests,
				Indexer: f.indexed,
				Bucket:  f.bucket,
			}
			return alertsearch.NewCluster(everywhere).OldestAlert(ctx)
		},
	})
	f.alerts.UseInbox(end)
	return rolePart{
		exchanges: []member.Exchange{end},
		lateTasks: []task{{"inbox", end.Run}},
		functions: []functions.Part{end},
	}, nil
}

// workerInbox keeps a copy of which alerts are closed. A worker has the functions only to route their calls.
func (s *roleRunner) workerInbox(context.Context, *role) (rolePart, error) {
	end := inbox.NewCopy()
	s.functions.alerts.UseInbox(end)
	return rolePart{exchanges: []member.Exchange{end}, functions: []functions.Part{(*inbox.Store)(nil)}}, nil
}

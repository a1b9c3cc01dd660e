package destinationadmin

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/api/functions/destinationapi"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/node"
	"testudo/internal/platform/confine"
)

// queuesInFiles counts a destination's queue in a home. The workers of a stopped master can't be asked, so
// their queues are unknown.
func queuesInFiles(ctx context.Context, dir, name string) *destinationapi.Queues {
	cfg, _ := home.ReadConfig(dir, "") // the removal may correct the settings
	q := new(destinationapi.Queues)
	var err error
	if q.Queue, err = countOwn(ctx, cfg, name); err != nil {
		q.Unknown = append(q.Unknown, fanout.NewGap(cfg.Cluster.NodeName, err))
	}
	if cfg.Cluster.Role != config.Master {
		return q
	}
	known, err := filestate.Nodes(ctx, filepath.Join(dir, layout.ClusterDB))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		q.IsPartial = true
	}
	for _, n := range known {
		if n.Node != cfg.Cluster.NodeName && n.Role == string(config.Worker) {
			q.Unknown = append(q.Unknown, fanout.Gap{Node: n.Node, Reason: fanout.Absent, Detail: "the master isn't running"})
		}
	}
	return q
}

func countOwn(ctx context.Context, cfg *config.Config, name string) (forward.Queue, error) {
	root, err := confine.Open(cfg.Home)
	if err != nil {
		return forward.Queue{}, err
	}
	defer root.Close()
	built, err := node.Destinations(cfg, root)
	if err != nil {
		return forward.Queue{}, err
	}
	return destinationapi.CountQueue(ctx, cfg, built, name)
}

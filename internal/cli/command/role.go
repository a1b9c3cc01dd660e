package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/ops/ctl"
)

// mayBeWorker reports whether the node in dir is a worker or can become one. It reads only
// the configuration, so the node's own process may call it.
func mayBeWorker(dir string) bool {
	cfg, _ := config.Load(config.LoadOptions{Home: dir})
	return !cfg.Cluster.Disabled && cfg.Cluster.Role == config.Worker || ctl.IsEligible(cfg)
}

// RequireMaster returns an error unless the node in dir is the master. sent names the command's files.
func RequireMaster(ctx context.Context, dir, sent string) error {
	way, err := target(ctl.New(dir), dir, io.Discard).Way(ctx, ctl.ToChange)
	if way == ctl.ByStandby || errors.Is(err, ctl.ErrWorker) {
		return fmt.Errorf("the node in %s isn't the master; run this on the master, which sends %s to the workers", dir, sent)
	}
	return err
}

// StatusTimeout is the timeout for one request to the node.
const StatusTimeout = 3 * time.Second

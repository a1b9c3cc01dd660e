package serve

import (
	"context"
	"errors"
	"fmt"

	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/node"
	"testudo/internal/platform/logging"
)

// Execd runs the active responses of the node in dir until ctx ends. It logs only to standard
// error: root must not open files in logs, where the node's account can put links.
func Execd(ctx context.Context, dir string) error {
	// wazuh-clusterd's mode skips the sections of other services, so that their errors don't
	// matter. But it refuses settings that need those services, such as the election.
	cfg, problems := home.ReadConfig(dir, home.Daemon)
	if config.HasErrors(problems) {
		cfg, problems = home.ReadConfig(dir, home.StartedAs(dir))
	}
	if err := config.Error(problems); err != nil {
		return err
	}
	if cfg.Testudo.Services.Choice[config.ExecService] != config.External {
		return fmt.Errorf("the node may run active responses itself; set services.execd to external in %s and restart the node",
			layout.Settings)
	}
	log, err := logging.Open(logging.Options{Stderr: true, JSON: cfg.Testudo.Log.Format == "json"})
	if err != nil {
		return err
	}
	return errors.Join(node.RunExecd(ctx, cfg, log.Logger()), log.Close())
}

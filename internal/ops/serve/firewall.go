package serve

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"testudo/internal/analysis/respond/firewall"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/lastgood"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sdnotify"
	"testudo/internal/platform/unixsock"
)

// Firewall carries out the blocks of the node in dir until ctx ends. Like [Execd], it logs only to
// standard error.
func Firewall(ctx context.Context, dir string) error {
	cfg, problems := home.ReadConfig(dir, home.StartedAs(dir))
	if good, _ := lastgood.Substitute(cfg.ReloadOptions(), cfg, problems); good != nil { // the node reports the cause
		cfg = good
	} else if err := config.Error(problems); err != nil {
		return err
	}
	var listener *unixsock.Listener
	err := home.AsOwner(dir, func() (err error) {
		listener, err = unixsock.Listen(filepath.Join(dir, firewall.Socket), 0o660)
		return err
	})
	if err != nil {
		return fmt.Errorf("serve %s: %w", firewall.Socket, err)
	}
	output, err := logging.Open(logging.Options{Stderr: true, JSON: cfg.Testudo.Log.Format == "json"})
	if err != nil {
		return errors.Join(err, listener.Close())
	}
	log := output.Logger().With(logging.Tag("Firewall"))
	ready := func() {
		log.Info("Ready to block addresses.")
		_ = sdnotify.Ready() // if this fails, systemd reports a timeout
	}
	err = firewall.Serve(ctx, listener, firewall.Config{Home: dir, Guard: newProtected(cfg, log).guardWithTrust, Log: log, Ready: ready})
	return errors.Join(err, output.Close())
}

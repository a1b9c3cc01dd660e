package node

import (
	"context"
	"os"

	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/upkeep"
	"testudo/internal/node/services"
)

// newUpkeep writes the pid files and builds two tasks. One restores deleted pid files,
// sockets and directories. The other detects Wazuh daemons that start or stop.
func newUpkeep(ctx context.Context, b *base, provided []config.Service, sockets func() []upkeep.Socket) (*service, error) {
	s, daemons := &service{stage: stagePIDFiles}, b.plan.PIDFiles(provided)
	keeper := upkeep.New(upkeep.Config{
		Home: b.home, Lock: b.options.Lock, Daemons: daemons, Sockets: sockets,
		StepAside: b.cfg.Testudo.Services.SocketTaken == config.StepAside, Log: b.log, Health: b.health,
	})
	s.run("upkeep", keeper.Run)
	s.onClose(func() error { return home.RemovePIDs(b.cfg.Home, os.Getpid(), daemons...) })
	if err := home.WritePIDs(b.home, os.Getpid(), daemons...); err != nil {
		return s, err
	}
	// Check for running daemons only after writing the pid files. From then on
	// wazuh-control won't start those daemons, so none can be missed.
	watch := services.NewWatch(b.plan, provided, b.log, b.health)
	s.run("Wazuh's daemons", watch.Run)
	return s, watch.Look(ctx)
}

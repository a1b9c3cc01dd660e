package node

import (
	"context"

	"testudo/internal/feature/dailybackup"
	"testudo/internal/installation/config"
)

// backups holds the daily backup's settings and state. Its work is done by the roles.
type backups struct {
	service
	keeper *dailybackup.Keeper // nil without Options.BackUp
}

func newBackups(b *base) *backups {
	s := new(backups)
	if b.options.BackUp == nil {
		return s
	}
	s.keeper = dailybackup.New(dailybackup.Config{
		Home:     b.home,
		Settings: b.cfg.DailyBackup,
		Save:     b.options.BackUp,
		Pacer:    &b.upkeepPacer,
		Log:      b.taskLog("Backup"),
	})
	s.show(snapshotOf("backup", s.keeper.Status))
	owns := func(c *config.Config) []any { return []any{&c.DailyBackup} }
	s.applies("daily backup", owns, func(_ context.Context, next *config.Config) error {
		s.keeper.Use(next.DailyBackup)
		return nil
	})
	return s
}

// dailyBackup makes the daily backup on the master. On a worker it checks whether a standby could.
func (s *roleRunner) dailyBackup(_ context.Context, r *role) (rolePart, error) {
	if s.backups == nil {
		return rolePart{}, nil
	}
	run := func(ctx context.Context) error {
		if r.master != nil {
			return s.backups.RunMaster(ctx, r.health.Scope())
		}
		return s.backups.RunStandby(ctx, r.health.Scope(), func() bool { return s.election.view() != nil })
	}
	return rolePart{lateTasks: []task{{"daily backup", run}}}, nil
}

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

// addBackups adds the task that makes the daily backup, or that checks whether a standby could.
func (s *roleRunner) addBackups(r *role) {
	if s.backups == nil {
		return
	}
	r.group.Add("daily backup", func(ctx context.Context) error {
		if r.master != nil {
			return s.backups.RunMaster(ctx, r.health.Scope())
		}
		return s.backups.RunStandby(ctx, r.health.Scope(), func() bool { return s.election.view() != nil })
	})
}

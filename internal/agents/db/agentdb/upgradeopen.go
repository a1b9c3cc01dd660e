package agentdb

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"testudo/internal/platform/sqlitedb"
	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

// upgradeRetry is how long RunUpgrades waits after a failed upgrade.
const upgradeRetry = time.Minute

// condNotUpgraded means that the upgrade of global.db failed; the node works with the old schema
// and retries (docs/reference/databases.md#older-and-newer-files).
var condNotUpgraded = status.Declaration{
	Name:     "agent-database-not-upgraded",
	Severity: status.Warning,
	Title:    "The agent database can't be upgraded",
}

// Schema returns the schema version of the open file.
func (s *Store) Schema() int { return int(s.schema.Load()) }

// wantedSchema returns the schema version that Options.Release asks for.
func (s *Store) wantedSchema() int { return s.o.Release.Get().GlobalSchema() }

// RunUpgrades backs up and upgrades the open database whenever Options.Release requires a
// newer schema, until ctx is done. It logs failures and retries; the store works with the
// old schema meanwhile. Run must be running.
func (s *Store) RunUpgrades(ctx context.Context) error {
	retry := time.NewTicker(upgradeRetry)
	defer retry.Stop()
	for {
		changed := s.o.Release.Changed()
		s.upgradeOpenFile(ctx, s.runExclusive)
		if !wakeup.WaitUntil(ctx, changed, retry.C) {
			return nil
		}
	}
}

// runner calls a function while nothing else writes to the database.
type runner func(context.Context, func(context.Context) error) error

// runAtOnce is a runner that calls fn directly. Use it before the writer has started.
func runAtOnce(ctx context.Context, fn func(context.Context) error) error { return fn(ctx) }

// upgradeOpenFile makes one attempt to upgrade the open file to the wanted schema, and
// reports the outcome.
func (s *Store) upgradeOpenFile(ctx context.Context, exclusively runner) {
	from, to := s.Schema(), s.wantedSchema()
	if from < to {
		backup, err := s.backUpAndUpgrade(ctx, exclusively)
		if err != nil {
			if ctx.Err() == nil {
				s.reportNotUpgraded(from, to, err)
			}
			return
		}
		s.prune(true)
		s.log.Info("The agent database was upgraded.", slog.Int("from", from), slog.Int("to", to), slog.String("backup", backupPathPrefix+backup))
	}
	s.o.Health.Clear(condNotUpgraded)
}

func (s *Store) reportNotUpgraded(from, to int, err error) {
	s.upgradeFailing.Fail(s.log, slog.LevelWarn, "Can't upgrade the agent database; the node works with the old schema, and retries every minute.",
		slog.Int("from", from), slog.Int("to", to), slog.Any("error", err))
	s.o.Health.Raise(condNotUpgraded,
		fmt.Sprintf("The agent database stays at schema %d, because its upgrade to %d failed: %s.", from, to, sqlitedb.Text(err)),
		"Make queue/db and backup/db writable, with free space for two copies of global.db; the node retries every minute.")
}

// backUpAndUpgrade backs up the database, upgrades it and returns the backup's name. If the
// upgrade fails, it deletes the backup, so that repeated attempts don't fill the disk.
func (s *Store) backUpAndUpgrade(ctx context.Context, exclusively runner) (backup string, err error) {
	dir := s.backupOptions().Dir
	if backup, err = s.createBackup(ctx, tagPreUpgrade); err != nil {
		return "", fmt.Errorf("back up %s to %s: %w", s.o.Path, dir, err)
	}
	// The state in memory needs no reload afterwards, because the upgrade changes no rows.
	err = exclusively(ctx, func(ctx context.Context) error {
		err := s.db.Load().WriteWithoutForeignKeys(ctx, upgradeFromBase)
		if err == nil {
			s.schema.Store(NewestSchema)
		}
		return err
	})
	if err != nil {
		return "", errors.Join(fmt.Errorf("upgrade %s: %w", s.o.Path, err), os.Remove(filepath.Join(dir, backup)))
	}
	return backup, nil
}

// upgradeFromBase brings a database from BaseSchema to NewestSchema. Only a constraint of
// the agent table differs. Foreign keys must be off.
func upgradeFromBase(c *sqlitedb.Conn) error {
	if err := sqlitedb.Redefine(c, "agent", agentTable(NewestSchema)); err != nil {
		return err
	}
	return sqlitedb.ExecAll(c, setVersion(NewestSchema))
}

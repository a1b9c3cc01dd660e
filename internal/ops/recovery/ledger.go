package recovery

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"testudo/internal/cluster/election/replica"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/node/failover"
	"testudo/internal/ops/backup"
	"testudo/internal/ops/ctl"
	"testudo/internal/ops/localnode"
	"testudo/internal/platform/terminal"
)

// ledgerTemp returns a new name in the home for a copy of the replicated state.
func ledgerTemp() string {
	return filepath.Join(layout.DatabaseBackupDir, backup.TempPrefix+rand.Text())
}

// saveLedger writes the replicated state to s.Ledger: through the node, or from its files if it is stopped.
func saveLedger(ctx context.Context, s backup.Source, isDaily bool) error {
	_, running, err := ctl.FindProcess(ctx, s.Dir)
	if running {
		request := failover.Request{Op: failover.OpBackup, File: filepath.Join(s.Dir, s.Ledger), Daily: isDaily}
		_, err := ctl.New(s.Dir).Masters(ctx, request)
		return err
	}
	if err != nil {
		return err
	}
	release, err := localnode.Reserve(s.Dir)
	if err != nil {
		return err
	}
	defer release()
	stopped := replica.Config{Dir: filepath.Join(s.Dir, layout.MastersDir), Cluster: s.Manifest.Cluster, Name: s.Manifest.Node}
	return writeForNode(s.Dir, s.Ledger, func(w io.Writer) error { return replica.BackupStopped(stopped, w) })
}

// CheckLedger returns an error unless a node of the given cluster runs in dir. cluster is "" if
// the backup in file doesn't name it.
func CheckLedger(ctx context.Context, dir, file, cluster string) error {
	if _, running, err := ctl.FindProcess(ctx, dir); err == nil && !running {
		return fmt.Errorf("no node is running in %s, and the replicated state needs one; "+
			"on a new machine, first restore the node without --cluster and start it", dir)
	}
	if own := localnode.Describe(dir).Cluster; cluster != "" && own != cluster {
		return fmt.Errorf("%s is from cluster %s, and this node belongs to %s", file, terminal.Printable(cluster), own)
	}
	return nil
}

// RestoreLedger makes the node in dir load the replicated state that write provides. If the
// cluster has a master, the present state is first saved in the file kept.
func RestoreLedger(
	ctx context.Context, dir string, access ledger.Access, write func(io.Writer) error,
) (report failover.Report, kept string, err error) {
	ask := func(request failover.Request) (failover.Report, error) {
		answer, err := ctl.New(dir).Masters(ctx, request)
		return answer, ctl.WithRemedy(err, dir)
	}
	temp := ledgerTemp()
	state := filepath.Join(dir, temp)
	defer os.Remove(state)
	if err := writeForNode(dir, temp, write); err != nil {
		return report, "", err
	}
	if report, err = ask(failover.Request{Op: failover.OpStatus}); err != nil {
		return report, "", err
	}
	if report.Replica != nil && report.Replica.Master != "" {
		kept = filepath.Join(dir, layout.DatabaseBackupDir, "before-restore-"+time.Now().Format("20060102-150405.000")+".tar")
		if _, err := ask(failover.Request{Op: failover.OpBackup, File: kept}); err != nil {
			return report, "", fmt.Errorf("can't keep the present state, so nothing was changed: %w", err)
		}
	}
	report, err = ask(failover.Request{Op: failover.OpRestore, File: state, Access: access})
	return report, kept, err
}

package recovery

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"testudo/internal/feature/dailybackup"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/retentiondelay"
	"testudo/internal/node/failover"
	"testudo/internal/node/preflight"
	"testudo/internal/ops/backup"
	"testudo/internal/ops/localnode"
)

// restoreWait is how long a restore waits for the node that it has started to be ready.
const restoreWait = 30 * time.Second

// Restored is the outcome of [Plan.Apply].
type Restored struct {
	Home string `json:"home"`
	Node string `json:"node"`
	backup.Result
	Running bool     `json:"running"`
	Ready   bool     `json:"ready"`
	Next    []string `json:"next"` // what the operator must know or do

	Withheld []string `json:"withheld,omitempty"` // which access of the backup hasn't come back

	AwaitsLedger bool `json:"-"` // the node starts without the replicated state that the archive has
}

// Apply restores the home from content, the bytes of the plan's archive. It stops a running node
// and starts it again. If only that start fails, Apply returns the outcome together with the error.
func (p *Plan) Apply(ctx context.Context, content io.ReadSeeker) (*Restored, error) {
	if p.IsRunning() {
		if err := p.process.Stop(ctx); err != nil {
			return nil, err
		}
		// Agents may have enrolled, and the node's role may have changed, since the plan was made.
		if err := p.renewTarget(ctx); err != nil {
			return nil, errors.Join(err, p.process.Start(ctx))
		}
	}

	before, _ := config.Load(config.LoadOptions{Home: p.Dir})
	result, err := writeHome(ctx, p.archive.Contents, content, p.target)
	if err != nil {
		if p.IsRunning() && !errors.Is(err, backup.ErrPartial) && ctx.Err() == nil {
			return nil, errors.Join(fmt.Errorf("restore %s: %w", p.Dir, err), p.process.Start(ctx))
		}
		return nil, fmt.Errorf("restore %s, whose node is stopped: %w", p.Dir, err)
	}

	report := &Restored{Home: p.Dir, Node: p.archive.Node, Result: result, Withheld: p.Withheld}
	staysRoot := p.IsRunning() && p.process.IsRoot()
	report.Next = nextSteps(ctx, before, p.archive, staysRoot)
	report.Next = append(report.Next, prepareStores(p.Dir, p.archive.Kind)...)
	report.AwaitsLedger = p.archive.Ledger && p.target.Extra[failover.AddressPath] != nil
	if !p.IsRunning() {
		return report, nil
	}
	if err := p.process.Start(ctx); err != nil {
		return report, err
	}
	report.Running = true
	report.Ready = localnode.AwaitReady(ctx, p.Dir, restoreWait)
	return report, nil
}

// writeHome creates the home if necessary, and restores its files.
func writeHome(ctx context.Context, archive *backup.Contents, content io.ReadSeeker, t backup.Target) (result backup.Result, err error) {
	isNew := !localnode.IsHome(t.Dir)
	if err := home.MakeFor(t.Dir, isNew, archive.Kind == backup.Witness); err != nil {
		return result, err
	}
	release, err := localnode.Reserve(t.Dir)
	if err != nil {
		return result, err
	}
	defer release()
	return archive.Restore(ctx, content, t)
}

// nextSteps lists what the operator must know or do. before is the home's earlier configuration.
func nextSteps(ctx context.Context, before *config.Config, archive *Archive, staysRoot bool) []string {
	dir := before.Home
	steps := []string{}
	if archive.Kind == backup.Witness {
		return steps
	}
	cfg, problems := home.ReadConfig(dir, home.StartedAs(dir))
	for _, p := range preflight.StartProblems(ctx, cfg, problems, staysRoot) {
		if p.Severity == config.SeverityError {
			steps = append(steps, "Correct this first: "+p.String())
		}
	}
	holder, _ := identity.Open(dir) // preflight.StartProblems reports a damaged identity
	if self, ok := holder.Self(); ok && !self.Role.Votes() && self.Expires.Before(time.Now()) {
		steps = append(steps, "The node's certificate has expired. If the master refuses it, "+identity.ComeBack+".")
	}
	usesOwnKey := !holder.Has() && archive.Kind != backup.Master // a master has its keys in a table
	hasOtherKey := before.Cluster.Key != "" && before.Cluster.Key != cfg.Cluster.Key
	if usesOwnKey && hasOtherKey && before.Cluster.NodeName == archive.Node {
		steps = append(steps, "The cluster's key in etc/ossec.conf has gone back. If it was rotated since, set the present one again.")
	}
	if notice := retentiondelay.Notice(cfg.Testudo.Retention.Limits()); notice != "" {
		steps = append(steps, notice)
	}
	if lacked := archive.LeftOut.Names(); len(lacked) > 0 {
		steps = append(steps, fmt.Sprintf("The backup lacks these paths, so they weren't restored (--check lists all): %.300s.",
			strings.Join(lacked, ", ")))
	}
	if !archive.Alerts {
		steps = append(steps, "The backup has no alerts. On a new machine, their destinations begin with the next alert.")
	}
	return steps
}

// prepareStores keeps a restored master from making a daily backup at once, and tells the operator
// which stores the node will write to.
func prepareStores(dir string, kind backup.Kind) (notes []string) {
	cfg, _ := config.Load(config.LoadOptions{Home: dir}) // nextSteps reports the problems
	if daily := cfg.DailyBackup; daily.IsUsed() && (kind == backup.Master || kind == backup.Eligible) {
		when := "at " + daily.Time
		if dailybackup.NoteRestore(dir, daily) != nil {
			when = "at once"
		}
		notes = append(notes, fmt.Sprintf("As the master, the node adds a daily backup to %s %s.", daily.Store.URL, when))
	}
	if cfg.Bucket.IsUsed() && kind != backup.Witness {
		notes = append(notes, "The node uploads its alerts to "+cfg.Bucket.Store.URL+".")
	}
	if len(notes) == 0 {
		return nil
	}
	return append(notes, "If this is only a trial, remove the sections backup and bucket from "+layout.Settings+".")
}

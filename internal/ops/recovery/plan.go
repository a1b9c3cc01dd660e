package recovery

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"testudo/internal/feature/alertcoverage"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/ops/backup"
	"testudo/internal/ops/localnode"
	"testudo/internal/platform/terminal"
)

// Options say where and how to restore a node.
type Options struct {
	Dir      string // empty, or the home of the same node
	KeysFile string // a client.keys that a fixed master gets instead of the archive's, or ""
	Keys     []byte // the content of KeysFile if that is a pipe; a file is read after the node has stopped
	Access   ledger.Access
	Caller   localnode.Caller
}

// Plan is a restore that has been checked, and hasn't changed anything yet.
type Plan struct {
	Options
	Replaced, Deleted []string // files of the home
	Warnings          []string // which changes of a fixed master's small tables are lost
	Withheld          []string // which access of the backup doesn't come back
	KnowsUsers        bool     // the home's users are readable, and descend from the backup's

	archive *Archive
	target  backup.Target
	process *localnode.Process // nil if the node is stopped
}

// NewPlan checks that the archive fits the home, and that a running node could be started again.
func NewPlan(ctx context.Context, archive *Archive, o Options) (p *Plan, err error) {
	p = &Plan{Options: o, archive: archive}
	if err := p.renewTarget(ctx); err != nil {
		return nil, err
	}
	if p.process, err = localnode.FindProcess(ctx, o.Dir, o.Caller); err != nil {
		return nil, err
	}
	if p.IsRunning() && !p.process.CanStart() {
		return nil, fmt.Errorf("the node in %s runs in the foreground, in a container or with flags of its own, "+
			"so this command couldn't start it again; end it with 'testudo stop' first", o.Dir)
	}
	if p.Replaced, p.Deleted, err = archive.Preview(p.target); err != nil {
		return nil, fmt.Errorf("nothing was changed in %s: %w", o.Dir, err)
	}
	return p, nil
}

// IsRunning reports whether the node was running when the plan was made.
func (p *Plan) IsRunning() bool { return p.process != nil }

// ChangedAgents returns the ID and name of each agent that loses its key, and of each removed one
// that gets its key back. A new disk knows neither.
func (p *Plan) ChangedAgents() (lost, returning []string) {
	keys, _ := os.ReadFile(filepath.Join(p.Dir, layout.Keys)) // an empty directory has none
	restored := p.archive.Keys
	if p.KeysFile != "" {
		restored = p.target.Extra[layout.Keys]
	}
	if knowsRemovals := p.target.IsSameDisk || len(agentsIn(keys)) > 0; knowsRemovals {
		returning = agentsExcept(restored, keys)
	}
	return agentsExcept(keys, restored), returning
}

// IsSameDisk reports whether the home has run on since the backup.
func (p *Plan) IsSameDisk() bool { return p.target.IsSameDisk }

// IsMove reports whether the node seems to have been stopped since the backup.
func (p *Plan) IsMove() bool { return p.target.IsMove }

// MayHaveWorkers reports whether the backup or the home knows another node, or can't tell.
func (p *Plan) MayHaveWorkers() bool {
	archived, err := alertcoverage.Table.Read(p.archive.ReadTable)
	if err != nil || len(archived) == 0 {
		return true
	}
	present, err := alertcoverage.Table.Read(func(name string) ([]byte, error) {
		return os.ReadFile(filepath.Join(p.Dir, name))
	})
	if err != nil {
		return true
	}
	nodes := slices.Concat(alertcoverage.Nodes(archived), alertcoverage.Nodes(present))
	return slices.ContainsFunc(nodes, func(name string) bool { return name != p.archive.Node })
}

func (p *Plan) renewTarget(ctx context.Context) (err error) {
	p.target, p.Warnings, err = targetFor(ctx, p.Options, p.archive.Contents)
	if err == nil {
		err = p.withholdAccess(ctx)
	}
	if err != nil {
		return fmt.Errorf("can't restore %s: %w", terminal.Printable(p.archive.Node), err)
	}
	return nil
}

package filesync

import (
	"context"
	"io"
	"iter"
	"time"

	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/files/filetree"
	"testudo/internal/files/manifest"
)

// Commands of the exchange. Only Testudo nodes know the commands that begin with t_
// (docs/internals/extensions.md).
const (
	cmdPermission  = "syn_i_w_m_p"
	cmdCheck       = "syn_i_w_m"
	cmdInStep      = "syn_m_c_ok"
	cmdSync        = "syn_m_c"
	cmdFingerprint = "t_files"
	cmdChanged     = "t_changed"
	cmdFailed      = "t_failed"
)

// Task names in log lines.
const (
	taskCheck = "Integrity check"
	taskSync  = "Integrity sync"
	taskLocal = "Local integrity"
)

// Tree gives access to the node's synchronised files. *filetree.Tree implements it.
type Tree interface {
	Scan(ctx context.Context) (*filetree.Scan, error)
	Watch(ctx context.Context, changed chan<- struct{}) error
	Quiet(since time.Time) bool
	Invalidate(paths ...string)
	InvalidateAll()
	SetSkipped(path string, skip bool)
	OpenFile(path string) (io.ReadCloser, error)
	NewStage(dir string) (*filetree.Stage, error)
}

// States records the state of each file on each node. *filestate.Store implements it.
type States interface {
	Set(node string, files *manifest.Manifest, others iter.Seq[filestate.Row])
	SetNode(filestate.NodeState)
	Epoch() uint64 // changes when the recorded states were lost
}

package filesync

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"sync"

	"testudo/internal/files/bundle"
	"testudo/internal/files/filetree"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// ConditionUndistributed means that the master's scan, spool or store of uploads keeps failing
// (docs/reference/failover.md#a-master-that-cant-work).
var ConditionUndistributed = status.Declaration{
	Name:      "files-not-distributed",
	Severity:  status.Warning,
	Title:     "The master can't distribute files",
	CoveredBy: []string{"stores-failing"},
}

// obstacles raises ConditionUndistributed while some work of the master fails repeatedly.
// It is safe for concurrent use.
type obstacles struct {
	health *status.Board

	mu     sync.Mutex
	byWork map[*masterSession]obstacle // the key nil stands for the scan
}

type obstacle struct {
	err      error
	repeated bool
	doubtful bool // the worker may have caused it, for example with a huge upload
}

// note records the outcome of a round with the worker c, or of a scan if c is nil.
func (o *obstacles) note(c *masterSession, outcome obstacle) {
	o.mu.Lock()
	defer o.mu.Unlock()
	_, outcome.repeated = o.byWork[c]
	switch {
	case outcome.err != nil:
		o.byWork[c] = outcome
	case outcome.repeated:
		delete(o.byWork, c)
	default:
		return
	}
	lasting := slices.DeleteFunc(slices.Collect(maps.Values(o.byWork)), func(b obstacle) bool { return !b.repeated })
	if len(lasting) == 0 || len(lasting) == 1 && lasting[0].doubtful {
		o.health.Clear(ConditionUndistributed)
		return
	}
	o.health.Raise(ConditionUndistributed, "The master can't distribute files: "+logging.Quote(lasting[0].err.Error()),
		"check the free space, the mounts and the permissions of queue/cluster and of the synchronised directories")
}

// uploadObstacle describes the master's failure to store a worker's upload. err may be nil.
func uploadObstacle(err error) obstacle {
	return obstacle{err: err, doubtful: !errors.Is(err, fs.ErrPermission)}
}

// packageObstacle returns the spool's error if it ended the transfer of p, or kept a file out of p.
// err is the transfer's result.
func packageObstacle(p *outgoing, err error) obstacle {
	if local, ok := errors.AsType[*fs.PathError](err); ok {
		return obstacle{err: local}
	}
	for _, reason := range p.leftOut {
		if strings.HasPrefix(reason, bundle.SpoolErrorPrefix) {
			return obstacle{err: errors.New(reason)}
		}
	}
	return obstacle{}
}

// scanObstacle describes the first unreadable directory that is a synchronised directory itself,
// or holds files that workers get. It ignores other directories: they are an operator's mistake,
// and a failover wouldn't help.
func (l *localTree) scanObstacle(scan *filetree.Scan) obstacle {
	g := l.latest()
	for _, dir := range scan.Directories {
		_, isItem := l.cfg.Items.Lookup(dir.Path + "/")
		if isItem || g != nil && hasFiles(g.manifest, dir.Path) {
			return obstacle{err: fmt.Errorf("read %s: %w", dir.Path, dir.Err)}
		}
	}
	return obstacle{}
}

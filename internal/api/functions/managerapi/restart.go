package managerapi

import (
	"context"
	"errors"
	"os"
	"syscall"
	"time"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/unixsock"
)

// lockFile is locked while a restart request is sent. Wazuh's own programs take the
// same lock.
const lockFile = layout.RunDir + "/.api_execq_lock"

// lockRetryInterval is the delay between attempts to lock lockFile.
const lockRetryInterval = 20 * time.Millisecond

func (a *API) restart(ctx context.Context, c *dapi.Call, _ noArgs) (result.Result, error) {
	r := &result.Affected{
		SortCasting: []string{"str"},
		AllMsg:      "Restart request sent to  all specified nodes",
		SomeMsg:     "Could not send restart request to some specified nodes",
		NoneMsg:     "Could not send restart request to any node",
	}
	return a.runIfPermitted(c, "restart", r, func() error {
		if err := a.askRestart(ctx); err != nil {
			return a.failNode(c, r, err)
		}
		return r.Add(a.nodeName(c))
	})
}

// askRestart asks wazuh-execd to restart this node. If Testudo replaces that daemon, the node
// restarts itself.
// Errors: errcode.ExecQueueMissing, ExecQueueRefused, SocketIO, or the context's cause if
// it is cancelled.
func (a *API) askRestart(ctx context.Context) error {
	if a.cfg.Restart != nil && a.ReplacesExecutor() {
		a.cfg.Restart()
		return nil
	}
	unlock, err := a.lock(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	if !a.hasExecutor() || !exists(a.path(layout.ExecSocket)) {
		return errcode.New(errcode.ExecQueueMissing, nil)
	}
	text, err := newMessage("restart-wazuh", map[string]any{"extra_args": []string{}, "alert": map[string]string{}})
	if err != nil {
		return err
	}
	switch err := unixsock.SendDatagram(ctx, a.path(layout.ExecSocket), text, a.cfg.SocketTimeout); {
	case err == nil:
		return nil
	case cancelCause(ctx) != nil:
		return cancelCause(ctx)
	case isMissing(err):
		return errcode.Wrap(errcode.ExecQueueMissing, nil, err)
	case errors.Is(err, syscall.ECONNREFUSED), errors.Is(err, syscall.EACCES), errors.Is(err, syscall.EPROTOTYPE):
		return errcode.Wrap(errcode.ExecQueueRefused, nil, err)
	default:
		return errcode.Wrap(errcode.SocketIO, "writing to the queue failed", err)
	}
}

// lock locks lockFile. If another process holds the lock, it retries until ctx is done.
func (a *API) lock(ctx context.Context) (unlock func(), err error) {
	file, err := fileowner.OpenFile(a.path(lockFile), os.O_CREATE|os.O_RDWR|syscall.O_NOFOLLOW, 0o640)
	if err != nil {
		return nil, errcode.Wrap(errcode.ExecQueueRefused, nil, err)
	}
	for {
		switch err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); {
		case err == nil:
			return func() { _ = file.Close() }, nil
		case !errors.Is(err, syscall.EWOULDBLOCK) && !errors.Is(err, syscall.EINTR):
			return nil, errors.Join(errcode.Wrap(errcode.ExecQueueRefused, nil, err), file.Close())
		}
		if !lifecycle.Sleep(ctx, lockRetryInterval) {
			return nil, errors.Join(cancelCause(ctx), file.Close())
		}
	}
}

// exists reports whether path exists. It does not follow a final symbolic link.
func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

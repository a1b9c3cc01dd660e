package objectstore

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"testudo/internal/platform/confine"
)

// maxCalls bounds the threads that a hanging share can block.
const maxCalls = 64

const shareRemedy = "Check the share's server, and the network to it."

// share is a directory that may hang, or lose its mount.
type share struct {
	root      string
	slots     chan struct{}          // one element for each running call
	mount     atomic.Pointer[string] // the mount point on which root was last seen
	stallTime time.Duration
	fstab     string
	link      func(from, to string) error

	expectsFiles atomic.Bool // see ExpectFiles
}

func newShare(root string) *share {
	return &share{
		root:      root,
		slots:     make(chan struct{}, maxCalls),
		stallTime: stallTime,
		fstab:     "/etc/fstab",
		link:      os.Link,
	}
}

// sequence runs the system calls of one operation, each on a goroutine of its own. Nothing can
// interrupt a call on a hard NFS mount, so the operation abandons it, and the goroutine ends when
// the share returns.
type sequence struct {
	share *share
	last  chan struct{} // closed when the latest call has returned; nil before the first
	err   error         // why the sequence was abandoned
}

func (s *share) newSequence() *sequence { return &sequence{share: s} }

// run waits for a call until it stalls or ctx ends. After an error, the caller must not touch the
// call's variables, except through finish.
func (q *sequence) run(ctx context.Context, call func() error) error {
	if q.err != nil {
		return q.err
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}

	ctx, cancel := context.WithTimeout(ctx, q.share.stallTime)
	defer cancel()
	select {
	case q.share.slots <- struct{}{}:
	case <-ctx.Done():
		return q.abandon()
	}

	var err error
	done := make(chan struct{})
	q.last = done
	go func() {
		err = call()
		<-q.share.slots
		close(done)
	}()
	select {
	case <-done:
		return q.share.explain(err)
	case <-ctx.Done():
		return q.abandon()
	}
}

func (q *sequence) abandon() error {
	q.err = &Error{
		Cause:  Unreachable,
		err:    fmt.Errorf("the share hasn't answered for %s", q.share.stallTime),
		remedy: shareRemedy,
	}
	return q.err
}

// finish runs cleanup after the last call, if there was one. It waits only briefly.
func (q *sequence) finish(cleanup func()) {
	if q.last == nil {
		return
	}
	last := q.last
	done := make(chan struct{})
	go func() {
		<-last
		cleanup()
		close(done)
	}()
	select {
	case <-done:
	case <-time.After(min(cleanupTime, q.share.stallTime)):
	}
}

// explain classifies the error of a call, which may be nil.
func (s *share) explain(err error) error {
	if _, isExplained := errors.AsType[*Error](err); isExplained || err == nil {
		return err
	}
	// The number without the path, because an unfinished file's name differs each time.
	errno, ok := errors.AsType[syscall.Errno](err)
	switch {
	case !ok:
		return &Error{Cause: Failed, err: err, remedy: "Check the URL, and the files in its directory."}
	case errno == syscall.ENOSPC, errno == syscall.EDQUOT:
		return &Error{Cause: Full, err: errno}
	case errno == syscall.EROFS:
		return &Error{
			Cause:  Denied,
			err:    errno,
			remedy: "Mount the share for writing. Under systemd, add ReadWritePaths=-" + s.root + " with 'systemctl edit testudo'.",
		}
	case errors.Is(errno, fs.ErrPermission):
		return &Error{
			Cause:  Denied,
			err:    errno,
			remedy: "Let the node's account read and write " + s.root + ". It needs the same user or group ID on all nodes.",
		}
	}
	return &Error{Cause: Unreachable, err: errno, remedy: shareRemedy}
}

// checkMounted fails if the directory is missing, or if it is only the local directory that a share
// should cover. Writing there would fill the local disk, and reading would find nothing.
func (s *share) checkMounted() error {
	dir, err := filepath.EvalSymlinks(s.root + "/")
	if cover := confine.CoverOf(s.root); cover.IsPrivateTmp() || cover != "" && err != nil {
		return &Error{Unmounted, fmt.Errorf("can't use %s, because %s", s.root, cover.Cause()), cover.Remedy(true)}
	}
	if isMissing(err) {
		return failure(Unmounted, "the directory %s doesn't exist", s.root)
	}
	if err != nil {
		return err
	}
	mount, err := mountPoint(dir)
	if err != nil {
		return err
	}

	table, _ := os.ReadFile(s.fstab) // containers have none
	expected := networkMounts(string(table))
	if last := s.mount.Load(); last != nil {
		expected = append(expected, *last)
	}
	for _, point := range expected {
		if len(point) > len(mount) && strings.HasPrefix(dir+"/", point+"/") {
			return failure(Unmounted, "the share at %s isn't mounted", point)
		}
	}

	if s.expectsFiles.Load() && isEmptyDir(dir) {
		return &Error{
			Cause:  Unmounted,
			err:    fmt.Errorf("the directory %s is empty, although this node has stored files there", s.root),
			remedy: "Mount the share. If you have emptied it on purpose, create the file " + path.Join(s.root, keepFile) + ".",
		}
	}
	s.mount.Store(&mount)
	return nil
}

// mountPoint returns the highest directory, from dir upwards, that is on dir's file system.
func mountPoint(dir string) (string, error) {
	var own, parent syscall.Stat_t
	if err := syscall.Stat(dir+"/.", &own); err != nil { // the dot triggers an automount
		return "", err
	}
	for ; dir != "/"; dir = path.Dir(dir) {
		if err := syscall.Stat(path.Dir(dir), &parent); err != nil {
			return "", err
		}
		if parent.Dev != own.Dev {
			break
		}
	}
	return dir, nil
}

// networkMounts returns the mount points of the shares in the text of /etc/fstab.
func networkMounts(table string) (points []string) {
	kinds := []string{"nfs", "nfs4", "cifs", "smb3", "ceph", "glusterfs", "lustre", "efs", "davfs", "9p", "virtiofs", "fuse"}
	for line := range strings.Lines(table) {
		fields := strings.Fields(line)
		if len(fields) < 3 || isComment(fields[0]) {
			continue
		}
		if kind, _, _ := strings.Cut(fields[2], "."); slices.Contains(kinds, kind) {
			points = append(points, path.Clean(strings.ReplaceAll(fields[1], `\040`, " ")))
		}
	}
	return points
}

package filesync

import (
	"errors"
	"fmt"
	"io/fs"
	"syscall"
	"testing"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/files/bundle"
	"testudo/internal/installation/errcode"
)

func TestRefusal(t *testing.T) {
	full := &session.RemoteError{Command: "file_upd", Numbered: errcode.New(errcode.Unspecified, "no space left on device")}
	other := errors.New("connection reset")
	cancelled := &session.CancelledError{Remote: full}
	for _, c := range []struct{ err, want error }{
		{fmt.Errorf("adding %q to the package: %w", "etc/rules/a", full), full},
		{fmt.Errorf("adding %q to the package: %w", "etc/rules/b", full), full},
		{cancelled, cancelled},
		{other, other},
	} {
		if got := refusal(c.err); got != c.want { //nolint:errorlint // the error must be returned unwrapped
			t.Errorf("%v is reported as %v", c.err, got)
		}
	}
}

func TestWithoutFileName(t *testing.T) {
	unpacking := func(path string, err error) error {
		return fmt.Errorf("unpack package: member %q: %w", path, &memberError{path, err})
	}
	full := fmt.Errorf("staging: writing: %w", syscall.ENOSPC)
	large := errors.New("package has more than 1000 bytes of a member")
	for _, c := range []struct {
		err  error
		want string
	}{
		{unpacking("etc/rules/a", full), "unpack package: store its files: no space left on device"},
		{unpacking("etc/rules/b", full), "unpack package: store its files: no space left on device"},
		{unpacking("etc/rules/a", large), `unpack package: member "etc/rules/a": ` + large.Error()},
		{syscall.EROFS, syscall.EROFS.Error()},
	} {
		if got := withoutFileName(c.err).Error(); got != c.want {
			t.Errorf("%v is reported as %s, want %s", c.err, got, c.want)
		}
	}
}

// When a file can't be sent to a worker, the reason distinguishes a failure to read the
// file from a failure to write its compressed copy to the spool on disk.
func TestReasonOf(t *testing.T) {
	for _, c := range []struct {
		err  error
		want string
	}{
		{nil, ""},
		{fmt.Errorf("pack: %w", bundle.ErrChanged), reasonChanged},
		{fs.ErrPermission, "unreadable: permission denied"},
		{&bundle.SpoolError{Err: &fs.PathError{Op: "write", Path: "packed-1.spool", Err: syscall.ENOSPC}}, "writing to the spool: no space left on device"},
	} {
		if got := reasonOf(c.err); got != c.want {
			t.Errorf("%v: %q, want %q", c.err, got, c.want)
		}
	}
}

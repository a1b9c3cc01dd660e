package unixsock

import (
	"errors"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"testudo/internal/platform/osthread"
	"testudo/internal/testkit/need"
	"testudo/internal/testkit/shortdir"
)

// If a stale socket owned by root keeps another user from listening, the error names
// the file, its owner and the remedy.
func TestListen_SocketOfAnotherAccount(t *testing.T) {
	need.Root.Require(t)
	dir := shortdir.New(t)
	path := filepath.Join(dir, "s")
	dead, err := net.ListenUnix("unix", &net.UnixAddr{Name: path})
	if err != nil {
		t.Fatal(err)
	}
	dead.SetUnlinkOnClose(false)
	dead.Close()
	closed := filepath.Join(dir, "closed")
	if err := errors.Join(os.Chmod(path, 0o600), os.Chmod(dir, 0o777), os.Mkdir(closed, 0o755)); err != nil {
		t.Fatal(err)
	}
	foreign, barred := listenAs(t, 65534, path), listenAs(t, 65534, filepath.Join(closed, "s"))
	if !errors.Is(foreign, ErrForeign) || !strings.Contains(foreign.Error(), "another account, root") || !strings.Contains(foreign.Error(), "(rm "+path+")") {
		t.Error(foreign)
	}
	if !errors.Is(barred, fs.ErrPermission) || !strings.Contains(barred.Error(), "can't create files in "+closed) {
		t.Error(barred)
	}
}

// listenAs calls Listen as another user, on an OS thread that exits afterwards.
func listenAs(t *testing.T, uid int, path string) (err error) {
	t.Helper()
	done := make(chan struct{})
	go func() {
		defer close(done)
		osthread.Claim()
		if _, _, errno := syscall.RawSyscall(syscall.SYS_SETRESUID, ^uintptr(0), uintptr(uid), 0); errno != 0 {
			err = errno
			return
		}
		var ln *Listener
		if ln, err = Listen(path, 0o660); err == nil {
			ln.Close()
		}
	}()
	<-done
	return err
}

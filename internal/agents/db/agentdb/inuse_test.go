package agentdb

import (
	"context"
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
	"testudo/internal/testkit/shortdir"
)

func claimed(t *testing.T, path string) func() error {
	t.Helper()
	release, err := claim(t.Context(), path)
	if err != nil {
		t.Fatal(err)
	}
	return release
}

func TestClaim_HoldsUntilReleased(t *testing.T) {
	path := filepath.Join(t.TempDir(), "global.db")
	release := claimed(t, path)
	if _, err := claim(t.Context(), path); !errors.Is(err, ErrInUse) {
		t.Errorf("%v, want ErrInUse", err)
	}
	if err := release(); err != nil {
		t.Error(err)
	}
	if err := claimed(t, path)(); err != nil {
		t.Error(err)
	}
}

func TestClaim_ServedOnTheSocket(t *testing.T) {
	dir := shortdir.New(t)
	path := filepath.Join(dir, "global.db")
	server, err := net.Listen("unix", filepath.Join(dir, "wdb"))
	if err != nil {
		t.Fatal(err)
	}
	_, err = claim(t.Context(), path)
	if !errors.Is(err, ErrInUse) || !strings.Contains(err.Error(), "services.agentdb: external") {
		t.Errorf("%v, want ErrInUse with the setting", err)
	}
	// A leftover socket file without a listener must not cause ErrInUse.
	server.(*net.UnixListener).SetUnlinkOnClose(false)
	server.Close()
	if err := claimed(t, path)(); err != nil {
		t.Error(err)
	}
}

func TestClaim_OpenElsewhere(t *testing.T) {
	need.Linux.Require(t)
	path := filepath.Join(t.TempDir(), "global.db")
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if err := claimed(t, path)(); err != nil { // a file that only this process has open must not cause ErrInUse
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	other := exec.CommandContext(ctx, "sleep", "60")
	other.Stdin = f
	check.Must(t, other.Start())
	defer func() { cancel(); _ = other.Wait() }()
	if _, err := claim(t.Context(), path); !errors.Is(err, ErrInUse) || !strings.Contains(err.Error(), "process") {
		t.Errorf("%v, want ErrInUse with the process", err)
	}
}

func TestClaim_WaitsForABriefReader(t *testing.T) {
	need.Linux.Require(t)
	path := filepath.Join(t.TempDir(), "global.db")
	f, err := os.Create(path)
	check.Must(t, err)
	defer f.Close()
	reader := exec.CommandContext(t.Context(), "sleep", "0.1")
	reader.Stdin = f
	check.Must(t, reader.Start())
	check.Must(t, claimed(t, path)(), reader.Wait())
}

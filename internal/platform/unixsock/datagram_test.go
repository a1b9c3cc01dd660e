package unixsock

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"testudo/internal/testkit/shortdir"
)

func TestListenDatagrams(t *testing.T) {
	path := filepath.Join(shortdir.New(t), "queue")
	d, err := ListenDatagrams(path, 0o660)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o660 {
		t.Errorf("socket: %v, %v", info, err)
	}
	if _, err := ListenDatagrams(path, 0o660); !errors.Is(err, ErrInUse) {
		t.Errorf("second socket at a path in use: %v", err)
	}
	if _, err := Listen(path, 0o660); !errors.Is(err, ErrInUse) {
		t.Errorf("stream socket at a path in use: %v", err)
	}
	sender, err := net.Dial("unixgram", path)
	if err != nil {
		t.Fatal(err)
	}
	defer sender.Close()
	if _, err := sender.Write([]byte("before")); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(os.Remove(path), d.Renew()); err != nil {
		t.Fatal(err)
	}
	if _, err := sender.Write([]byte("lost")); err == nil {
		t.Error("the replaced socket took a message")
	}
	again, err := net.Dial("unixgram", path)
	if err != nil {
		t.Fatal(err)
	}
	defer again.Close()
	if _, err := again.Write([]byte("after")); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var got []string
	err = d.Each(ctx, 16, func(message []byte) {
		got = append(got, string(message))
		if string(message) == "after" {
			cancel()
		}
	})
	if err != nil || !slices.Equal(got, []string{"before", "after"}) {
		t.Errorf("read %q, %v", got, err)
	}
	if _, err := os.Stat(path); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("file of a closed socket: %v", err)
	}
}

func TestListenDatagrams_ReplacesDeadSocket(t *testing.T) {
	path := filepath.Join(shortdir.New(t), "queue")
	dead, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	dead.Close()
	d, err := ListenDatagrams(path, 0o660)
	if err != nil {
		t.Fatal(err)
	}
	if err := d.Close(); err != nil {
		t.Error(err)
	}
}

func TestDatagrams_BoundsUnreadSockets(t *testing.T) {
	d, err := ListenDatagrams(filepath.Join(shortdir.New(t), "queue"), 0o660)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	for range maxUnread + 1 {
		err = d.Renew()
	}
	if !errors.Is(err, errUnread) {
		t.Errorf("Renew: %v", err)
	}
}

func TestListen_LongestPath(t *testing.T) {
	dir := shortdir.New(t) + "/"
	dir += strings.Repeat("d", maxPath-len(dir)-len("/wdb"))
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	ln, err := Listen(dir+"/wdb", 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	if _, err := Listen(dir+"/wdb", 0o600); !errors.Is(err, ErrInUse) {
		t.Errorf("the socket at the longest path isn't reachable: %v", err)
	}
	if _, err := Listen(dir+"/wdb2", 0o600); !errors.Is(err, ErrPathTooLong) {
		t.Errorf("one byte more: %v", err)
	}
}

package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"sync"

	"testudo/internal/lab/localcluster"
)

const (
	// bareRequest and bareAnswer approximate the sizes in bytes of a get_nodes request
	// and of its answer in a cluster of three nodes.
	bareRequest = 160
	bareAnswer  = 512
)

// BareSocket answers fixed-size requests with fixed-size replies and does no other
// work. It is the baseline for the cost of the socket itself. It returns once stdin has
// ended and all clients have disconnected.
func BareSocket(ln net.Listener, stdin io.Reader) error {
	var tasks sync.WaitGroup
	tasks.Go(func() {
		_, _ = io.Copy(io.Discard, stdin) // a read error stops the server just like EOF
		_ = ln.Close()
	})
	defer tasks.Wait()
	for {
		conn, err := ln.Accept()
		if errors.Is(err, net.ErrClosed) {
			return nil
		}
		if err != nil {
			return err
		}
		tasks.Go(func() { serveBare(conn) })
	}
}

func serveBare(conn net.Conn) {
	defer conn.Close()
	var buffer [bareAnswer]byte
	for {
		if _, err := io.ReadFull(conn, buffer[:bareRequest]); err != nil {
			return
		}
		if _, err := conn.Write(buffer[:]); err != nil {
			return
		}
	}
}

// askBare makes one call to BareSocket on a new connection.
func askBare(ctx context.Context, path string) error {
	conn, err := new(net.Dialer).DialContext(ctx, "unix", path)
	if err != nil {
		return err
	}
	defer conn.Close()
	var buffer [bareAnswer]byte
	if _, err := conn.Write(buffer[:bareRequest]); err != nil {
		return err
	}
	_, err = io.ReadFull(conn, buffer[:])
	return err
}

// bareProcess runs BareSocket in a separate process, to be comparable with a node.
type bareProcess struct {
	path  string
	dir   string
	cmd   *exec.Cmd
	stdin io.Closer
}

// startBareProcess starts this executable with the hidden command "bench bare-socket".
// The child runs BareSocket on an inherited listener until its standard input is
// closed.
func startBareProcess(ctx context.Context, dir string) (_ *bareProcess, err error) {
	program, err := os.Executable()
	if err != nil {
		return nil, err
	}
	p := new(bareProcess)
	if p.dir, err = os.MkdirTemp(cmp.Or(dir, localcluster.TempDir()), "bare-"); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			_ = os.RemoveAll(p.dir)
		}
	}()
	p.path = filepath.Join(p.dir, "s")
	ln, err := net.ListenUnix("unix", &net.UnixAddr{Name: p.path, Net: "unix"})
	if err != nil {
		return nil, err
	}
	defer ln.Close()
	ln.SetUnlinkOnClose(false)
	file, err := ln.File()
	if err != nil {
		return nil, err
	}
	defer file.Close()
	p.cmd = exec.CommandContext(ctx, program, "bench", "bare-socket") //nolint:gosec // this very program
	p.cmd.Args[0] = "testudo"
	p.cmd.ExtraFiles = []*os.File{file}
	p.cmd.Stderr = os.Stderr
	if p.stdin, err = p.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	return p, p.cmd.Start()
}

func (p *bareProcess) stop() error {
	return errors.Join(p.stdin.Close(), p.cmd.Wait(), os.RemoveAll(p.dir))
}

// measureBareSocket measures BareSocket with the same numbers of clients as the real calls. The
// result is the best rate that any server could reach on this machine.
func (b *dapiBench) measureBareSocket(ctx context.Context) (err error) {
	p, err := startBareProcess(ctx, b.o.Dir)
	if err != nil {
		return fmt.Errorf("measure the socket alone: %w", err)
	}
	defer func() { err = errors.Join(err, p.stop()) }()
	for _, clients := range b.o.Clients {
		b.o.Progress(fmt.Sprintf("the socket alone, %d clients", clients))
		r, err := b.meter.repeat(ctx, clients, b.o.Time, func() error { return askBare(ctx, p.path) })
		if err != nil {
			return fmt.Errorf("measure the socket alone: %w", err)
		}
		r.Where, r.Call = "alone", "a socket without a node"
		b.report.Calls = append(b.report.Calls, r)
	}
	return nil
}

//go:build interop

package interop

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"testudo/internal/cluster/election/masterport"
	"testudo/internal/cluster/transport/member"
)

// servePort serves the port of a master-eligible node on loopback until the test ends.
func servePort(t *testing.T, name string) (_ *masterport.Port, number int) {
	t.Helper()
	l, err := member.Listen(t.Context(), "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	port, err := masterport.New(masterport.Config{Listener: l, Key: masterport.Key{1}, Cluster: "wazuh", Name: name})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var serving sync.WaitGroup
	serving.Go(func() { _ = port.Serve(ctx) })
	t.Cleanup(func() { cancel(); serving.Wait() })
	return port, l.Addr().(*net.TCPAddr).Port
}

// passOn forwards each connection accepted by l to the master at address, until l is
// closed.
func passOn(l net.Listener, address string) {
	for {
		worker, err := l.Accept()
		if err != nil {
			return
		}
		master, err := net.Dial("tcp", address)
		if err != nil {
			worker.Close()
			continue
		}
		go func() { _, _ = io.Copy(worker, master); worker.Close() }()
		go func() { _, _ = io.Copy(master, worker); master.Close() }()
	}
}

func TestMastersPortRelays(t *testing.T) {
	each(t, func(t *testing.T, p plan) {
		elected, electedAt := servePort(t, "a")
		standby, standbyAt := servePort(t, "b")
		c := newCluster(t, p)
		go passOn(elected.Lead(1), fmt.Sprint("127.0.0.1:", c.port))
		for _, w := range c.workers {
			w.replace("etc/ossec.conf", fmt.Sprintf("<port>%d<", c.port), fmt.Sprintf("<port>%d<", standbyAt))
		}
		standby.Follow(1, fmt.Sprint("127.0.0.1:", electedAt))
		c.start()
		for term := range uint64(2) {
			standby.Follow(term+1, fmt.Sprint("127.0.0.1:", electedAt))
			large := make([]byte, 12<<20) // several frames, even after compression
			_, _ = rand.Read(large)
			c.master.write("etc/shared/large.bin", string(large))
			c.waitInStep()
		}
		for _, w := range c.workers {
			if n := w.count(connected); n != 2 {
				t.Errorf("%s connected %d times in two terms", w, n)
			}
		}
		c.verify()
	}, mixedUnder(ours))
}

func TestMastersPortProbesAPlainMaster(t *testing.T) {
	each(t, func(t *testing.T, p plan) {
		c := newCluster(t, p)
		c.startMaster()
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		answer, err := masterport.Probe(ctx, member.Dial, fmt.Sprint("127.0.0.1:", c.port), "wazuh")
		if err != nil || answer.Role != masterport.Plain {
			t.Errorf("the probe gives %v, %v", answer, err)
		}
		c.workers[0].start()
		c.workers[0].waitFor(0, connected)
	}, oursUnderTheirs, theirsUnderOurs)
}

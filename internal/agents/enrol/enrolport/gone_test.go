package enrolport

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"runtime"
	"slices"
	"testing"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/testkit/need"
)

func TestServer_NoticesThatAClientHasGone(t *testing.T) {
	need.Linux.Require(t)
	p := open(t)
	inside := make(chan struct{})
	p.registrar.setDecide(func(_ context.Context, r enrolment.Request) error {
		if r.Origin.Abandoned() {
			t.Error("a waiting client counts as gone")
		}
		close(inside)
		for end := time.Now().Add(time.Minute); !r.Origin.Gone() && time.Now().Before(end); {
			runtime.Gosched()
		}
		return nil
	})
	c := p.dialTLS(t)
	io.WriteString(c, "OSSEC A:'web-01'\n")
	<-inside
	c.Close() // close without a TCP reset, like an agent that has timed out
	p.registrar.wait(t, "lost web-01")
}

func TestServer_AHalfClosedClientHasNotGone(t *testing.T) {
	need.Linux.Require(t)
	p := open(t)
	probed := make(chan struct{})
	p.registrar.setDecide(func(_ context.Context, r enrolment.Request) error {
		for waiting := true; waiting; runtime.Gosched() {
			select {
			case <-probed:
				waiting = false
			default:
			}
			if r.Origin.Gone() {
				return enrolment.NoMaster()
			}
		}
		return nil
	})
	nc := p.dial(t).(*net.TCPConn)
	wire := &peekedConn{TCPConn: nc}
	c := tls.Client(wire, &tls.Config{InsecureSkipVerify: true})
	io.WriteString(c, "OSSEC A:'web-01'\n")
	nc.CloseWrite()
	early := make([]byte, 1)
	_, err := io.ReadFull(nc, early)
	close(probed)
	if err != nil {
		t.Fatal(err)
	}
	wire.first = early
	if got := records(t, c); !slices.Equal(got, []string{accepted("web-01", "any")}) {
		t.Errorf("%q", got)
	}
	p.registrar.wait(t, "delivered web-01")
}

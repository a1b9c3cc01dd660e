package enrolport

import (
	"crypto/tls"
	"fmt"
	"io"
	"log/slog"
	"net/netip"
	"sync"
	"testing"

	"testudo/internal/platform/descriptors"
	"testudo/internal/platform/realip"
)

func TestServer_BehindLoadBalancer(t *testing.T) {
	p := open(t, func(c *Config) {
		c.Proxy = &realip.Gate{Trusted: []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")}}
		c.Line.UseSourceIP, c.Rate, c.Burst = true, 0.0001, 1
	})
	ask := func(from string) string {
		nc := p.dial(t)
		fmt.Fprintf(nc, "PROXY TCP4 %s 192.0.2.1 40000 1515\r\n", from)
		c := tls.Client(nc, &tls.Config{InsecureSkipVerify: true})
		defer c.Close()
		if _, err := io.WriteString(c, "OSSEC A:'web-01'\n"); err != nil {
			return "refused"
		}
		return records(t, c)[0]
	}
	p.dial(t) // stays silent; must not delay other clients
	for _, c := range [][2]string{
		{"192.0.2.5", accepted("web-01", "192.0.2.5")}, {"192.0.2.5", "refused"}, {"192.0.2.6", accepted("web-01", "192.0.2.6")},
	} {
		if got := ask(c[0]); got != c[1] {
			t.Errorf("from %s: got %q, want %q", c[0], got, c[1])
		}
	}
}

// With very few file descriptors, the server evicts silent connections, and many agents can
// still enrol one after another.
func TestServer_FewDescriptors(t *testing.T) {
	budget := descriptors.New(8, nil, slog.New(slog.DiscardHandler))
	p := open(t, func(c *Config) { c.Descriptors = budget })
	silent := p.dial(t)
	p.dial(t)
	var agents sync.WaitGroup
	for range 8 {
		agents.Go(func() {
			for range 10 { // retry like a real agent, in case this machine stalls
				c := p.dialTLS(t)
				_, _ = io.WriteString(c, "OSSEC A:'web-01'\n")
				answer, _ := io.ReadAll(c)
				c.Close()
				if len(answer) > 0 {
					return
				}
			}
			t.Error("an agent got no key")
		})
	}
	agents.Wait()
	readUntilClosed(t, silent)
	if s := budget.Status()["enrolment"]; s.Limit != 2 || s.Refused == 0 {
		t.Errorf("%+v", s)
	}
}

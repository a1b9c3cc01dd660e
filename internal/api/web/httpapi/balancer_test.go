package httpapi

import (
	"io"
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/realip"
)

func TestServer_BehindLoadBalancer(t *testing.T) {
	const header, forwarded = "PROXY TCP4 192.0.2.5 192.0.2.1 40000 55000\r\n", "X-Forwarded-For: 203.0.113.9, 198.51.100.7"
	for _, c := range []struct{ trusted, header, want string }{
		{"127.0.0.1/32", "", "198.51.100.7"},
		{"127.0.0.1/32", header, "192.0.2.5"}, // the PROXY header wins, because the client could have forged X-Forwarded-For
		{"192.0.2.1/32", "", "127.0.0.1"},
		{"192.0.2.1/32", header, ""},
	} {
		f := start(t, plainHTTP, func(cfg *Config) {
			cfg.Proxy = &realip.Gate{Trusted: []netip.Prefix{netip.MustParsePrefix(c.trusted)}, Log: cfg.Log}
			cfg.Page = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if !strings.HasPrefix(r.RemoteAddr, c.want+":") {
					t.Errorf("%+v: the page sees %s", c, r.RemoteAddr)
				}
				_, _ = io.WriteString(w, "page")
			})
		})
		f.dial("PROXY TCP4 ") // an unfinished PROXY header must not block other clients
		statusOn(t, f.dial(c.header+head("GET /page/nodes", forwarded)))
		status := statusOn(t, f.dial(c.header+head("GET /agents", asAnn, forwarded)))
		if log := f.logged(layout.APILog); (status == http.StatusOK) != (c.want != "") || c.want != "" && !strings.Contains(log, "ann "+c.want+" ") {
			t.Errorf("%+v: status %d, log:\n%s", c, status, log)
		}
	}
}

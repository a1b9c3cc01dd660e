package export

import (
	"net"
	"net/http"
	"net/http/pprof"
	"net/netip"
	"runtime"
	"strings"
)

// SampleLocks starts or stops sampling lock contention, which /debug/pprof/mutex shows. It
// applies to the whole process.
func SampleLocks(isOn bool) {
	const oneIn = 10
	if isOn {
		runtime.SetMutexProfileFraction(oneIn)
	} else {
		runtime.SetMutexProfileFraction(0)
	}
}

// serveProfile serves Go's profiles. They slow the process down and show its call stacks, and
// the port has no password, so only clients on this machine get them. The command line may
// hold a secret and isn't served.
func (s *Server) serveProfile(w http.ResponseWriter, r *http.Request) {
	switch name := strings.TrimPrefix(r.URL.Path, "/debug/pprof/"); {
	case s.Profiles == nil || !s.Profiles():
		http.Error(w, "Profiles are off. Set metrics.profiles to true in etc/testudo.yaml, and run 'testudo reload'.", http.StatusNotFound)
	case !isFromThisMachine(r):
		http.Error(w, "Only clients on the node's machine get profiles.", http.StatusForbidden)
	case name == "profile":
		pprof.Profile(w, r)
	case name == "trace":
		pprof.Trace(w, r)
	default:
		pprof.Index(w, r) // also serves the runtime's named profiles, such as "heap"
	}
}

// isFromThisMachine reports whether a request comes from a loopback address or from the
// server's own address, and not through a proxy that says so.
func isFromThisMachine(r *http.Request) bool {
	client, err := netip.ParseAddrPort(r.RemoteAddr)
	if err != nil || r.Header.Get("Forwarded") != "" || r.Header.Get("X-Forwarded-For") != "" {
		return false
	}
	own, _ := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	return client.Addr().IsLoopback() || client.Addr().Unmap() == own.AddrPort().Addr().Unmap()
}

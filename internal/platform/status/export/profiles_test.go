package export

import (
	"context"
	"net"
	"net/http"
	"runtime"
	"runtime/pprof"
	"strings"
	"sync"
	"testing"

	"testudo/internal/testkit/check"
)

func TestServer_Profiles(t *testing.T) {
	for _, c := range []struct {
		name, path, from, header string
		on                       bool
		want                     int
	}{
		{"off", "heap", "127.0.0.1:9", "", false, 404},
		{"heap", "heap", "127.0.0.1:9", "", true, 200},
		{"index", "", "[::1]:9", "", true, 200},
		{"trace", "trace?seconds=0.01", "127.0.0.1:9", "", true, 200},
		{"own address", "goroutine", "192.0.2.10:9", "", true, 200},
		{"another machine", "heap", "192.0.2.11:9", "", true, 403},
		{"local proxy", "heap", "127.0.0.1:9", "X-Forwarded-For", true, 403},
		{"command line", "cmdline", "127.0.0.1:9", "", true, 404},
	} {
		w := get(&Server{Profiles: func() bool { return c.on }}, "/debug/pprof/"+c.path, func(r *http.Request) {
			*r = *r.WithContext(context.WithValue(r.Context(), http.LocalAddrContextKey, &net.TCPAddr{IP: net.IPv4(192, 0, 2, 10)}))
			r.RemoteAddr = c.from
			if c.header != "" {
				r.Header.Set(c.header, "192.0.2.11")
			}
		})
		if w.Code != c.want {
			t.Errorf("%s: status %d, want %d", c.name, w.Code, c.want)
		}
	}
}

func TestSampleLocks(t *testing.T) {
	SampleLocks(true)
	defer SampleLocks(false)
	var mu sync.Mutex
	check.Eventually(t, "a wait in the profile", func() bool {
		var rivals sync.WaitGroup
		for range 100 {
			rivals.Go(func() {
				mu.Lock()
				defer mu.Unlock()
				runtime.Gosched()
			})
		}
		rivals.Wait()
		var profile strings.Builder
		check.Must(t, pprof.Lookup("mutex").WriteTo(&profile, 1))
		return strings.Contains(profile.String(), "TestSampleLocks")
	})
}

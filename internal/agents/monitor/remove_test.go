package monitor

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/unixsock"
	"testudo/internal/testkit/shortdir"
)

func TestRemoveThrough(t *testing.T) {
	for name, c := range map[string]struct {
		reply string
		ok    bool
	}{
		"removed":   {`{"error":0,"data":"Agent deleted successfully."}`, true},
		"refused":   {`{"error":9011,"message":"Agent ID not found"}`, false},
		"malformed": {"err", false},
	} {
		t.Run(name, func(t *testing.T) {
			home := shortdir.New(t)
			path := filepath.Join(home, layout.EnrolSocket)
			if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
				t.Fatal(err)
			}
			ln, err := unixsock.Listen(path, 0o600)
			if err != nil {
				t.Fatal(err)
			}
			ctx, stop := context.WithCancel(t.Context())
			served := make(chan error, 1)
			go func() {
				server := unixsock.NewServer(unixsock.LengthPrefix(), unixsock.Limits{}, nil)
				served <- server.Serve(ctx, ln, func(_ context.Context, _ *unixsock.Conn, request []byte) []byte {
					if want := `{"arguments":{"id":"007"},"function":"remove"}`; string(request) != want {
						t.Errorf("got request %s, want %s", request, want)
					}
					return []byte(c.reply)
				})
			}()
			if err := RemoveThrough(home, false)(t.Context(), 7); (err == nil) != c.ok {
				t.Errorf("got error %v", err)
			}
			stop()
			if err := <-served; err != nil {
				t.Error(err)
			}
		})
	}
}

package certdate

import (
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"net/http/httptest"
	"testing"
	"time"
)

func TestIsAtFault(t *testing.T) {
	server := httptest.NewUnstartedServer(nil)
	server.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	server.StartTLS()
	defer server.Close()
	valid := server.Certificate()
	for now, want := range map[time.Time]bool{
		valid.NotBefore.Add(-time.Hour): true,
		valid.NotBefore.Add(time.Hour):  false,
		valid.NotAfter.Add(time.Hour):   true,
	} {
		_, err := tls.Dial("tcp", server.Listener.Addr().String(), &tls.Config{RootCAs: x509.NewCertPool(), Time: func() time.Time { return now }})
		if err == nil || IsAtFault(err) != want {
			t.Errorf("at %v: got %v", now, err)
		}
	}
}

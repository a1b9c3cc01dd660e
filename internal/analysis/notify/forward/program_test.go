package forward

import (
	"testing"
	"time"
)

func TestProgram_InheritsNoSecrets(t *testing.T) {
	for name, value := range map[string]string{"TESTUDO_KEY": "k", "INDEXER_PASSWORD": "p", "OTHER": "o", "https_proxy": "proxy", "SSL_CERT_FILE": "ca", "LANG": "C"} {
		t.Setenv(name, value)
	}
	const script = `echo "$TESTUDO_KEY$INDEXER_PASSWORD$OTHER|$https_proxy|$SSL_CERT_FILE|$LANG|$OWN"; exit 1`
	err := Program{Args: []string{"/bin/sh", "-c", script}, Env: []string{"OWN=own"}, Timeout: time.Minute}.Run(t.Context())
	if want := "exit status 1: |proxy|ca|C|own"; err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}

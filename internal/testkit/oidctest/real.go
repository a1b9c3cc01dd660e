// Package oidctest runs OpenID Connect providers on loopback for tests: npm's oidc-provider, and a
// mock that can misbehave.
package oidctest

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
	"testudo/internal/testkit/need"
)

// The client that both providers know. The secret has characters that need escaping.
const (
	ClientID     = "testudo"
	ClientSecret = "only+for/tests:~%41"
)

// Accounts maps the name of each account to its groups.
type Accounts map[string][]string

//go:embed provider.mjs
var script string

// StartReal runs oidc-provider until the test ends, and returns its issuer. It skips the test
// without that package. The host is localhost, which for a browser is another site than 127.0.0.1.
// The login form has one field, "account".
func StartReal(t testing.TB, redirectURI string, accounts Accounts) (issuer string) {
	t.Helper()
	dir := need.OIDCProvider.Require(t)
	issuer = fmt.Sprintf("http://localhost:%d", freeport.New(t))
	setup, err := json.Marshal(map[string]any{
		"issuer": issuer, "accounts": accounts,
		"client": map[string]any{
			"client_id":     ClientID,
			"client_secret": ClientSecret,
			"redirect_uris": []string{redirectURI},
		},
	})
	check.Must(t, err)

	output := check.NewLog()
	cmd := exec.CommandContext(t.Context(), "node", "--input-type=module", "--eval", script) //nolint:gosec // our own script
	cmd.Dir = dir
	cmd.Stdout = output
	cmd.Stderr = output
	cmd.Env = append(os.Environ(), "SETUP="+string(setup))
	_, err = cmd.StdinPipe() // the script ends when it closes, even if the test crashes
	check.Must(t, err)
	check.Must(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Wait() // the end of the test has killed it
		if t.Failed() {
			t.Log(output)
		}
	})
	isListening := func() bool { return output.Count("provider is listening") > 0 }
	if !check.Poll(time.Minute, 20*time.Millisecond, isListening) {
		t.Fatal("oidc-provider doesn't start")
	}
	return issuer
}

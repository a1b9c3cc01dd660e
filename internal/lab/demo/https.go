package demo

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"testudo/internal/lab/localcluster"
)

// Web describes the demo's use of the HTTP API. It doesn't hold the password.
type Web struct {
	Page     string  `json:"page"` // address of the master's page
	User     string  `json:"user"`
	Curl     string  `json:"curl"`        // a shell command that logs in and lists the nodes
	Answered float64 `json:"answered_ms"` // time for the request at a worker that didn't issue the token
}

// curlFile is the name of curl's config file in the master's home. It holds the password,
// which would be visible to other users on a command line.
const curlFile = "demo.curlrc"

// useAPI logs in at one worker and uses the token at another.
func (s *show) useAPI(ctx context.Context) error {
	master, workers := s.fleet.Master(), s.fleet.Workers()
	first, last := workers[0], workers[len(workers)-1]
	issuer, err := localcluster.NewAPIClient(s.login(first))
	if err != nil {
		return err
	}
	defer issuer.Close()
	other, err := localcluster.NewAPIClient(s.login(last))
	if err != nil {
		return err
	}
	defer other.Close()
	if other.Token, err = issuer.LogIn(ctx, localcluster.APIUser, s.fleet.APIPassword()); err != nil {
		return err
	}
	began := time.Now()
	if err := other.Get(ctx, "/cluster/nodes", io.Discard); err != nil {
		return err
	}
	took := since(began)
	s.detail("A client logs in at %s over HTTPS. %s accepts its token, and answers in %.2f ms.", first.Name, last.Name, took)

	settings := filepath.Join(master.Home, curlFile)
	text := fmt.Appendf(nil, "silent\nshow-error\ncacert = %q\nuser = %q\n", master.APICertificate(), localcluster.APIUser+":"+s.fleet.APIPassword())
	if err := os.WriteFile(settings, text, 0o600); err != nil {
		return err
	}
	s.result.Web = &Web{
		Page: master.APIURL() + "/", User: localcluster.APIUser, Answered: took,
		Curl: fmt.Sprintf("curl -K %[1]s -X POST '%[2]s/security/user/authenticate?raw=true' | sed 's/^/Authorization: Bearer /' | "+
			"curl -K %[1]s -H @- '%[2]s/cluster/nodes?pretty=true'", settings, master.APIURL()),
	}
	return nil
}

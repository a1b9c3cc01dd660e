package cli

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"strings"

	"golang.org/x/term"

	"testudo/api/client"
	"testudo/internal/api/access/userdb"
	"testudo/internal/ops/apiclient"
)

// passwordVariable is the environment variable with the password of the API's user.
const passwordVariable = "TESTUDO_PASSWORD"

// remoteFlags select a node by the URL of its HTTP API, instead of by its home.
type remoteFlags struct {
	URL          string `name:"url" placeholder:"URL" group:"Through the HTTP API:" help:"Address of a node's API, such as https://NODE:55000."`
	User         string `placeholder:"NAME" group:"Through the HTTP API:" help:"User of the API. Default: wazuh."`
	PasswordFile string `placeholder:"FILE" group:"Through the HTTP API:" help:"Read the user's password from this file; - is standard input. Default: $$TESTUDO_PASSWORD, else ask."`
	CA           string `name:"ca" placeholder:"FILE" group:"Through the HTTP API:" xor:"trust" help:"Trust the certificates in this PEM file, such as a copy of the node's server.crt."`
	Fingerprint  string `placeholder:"SHA256" group:"Through the HTTP API:" xor:"trust" help:"Trust only the certificate with this fingerprint."`
}

// isRemote reports whether any of the flags is set.
func (f *remoteFlags) isRemote() bool { return *f != remoteFlags{} }

// clientConfig returns the client's settings. It may ask for the password.
func (f *remoteFlags) clientConfig(e *env) (client.Config, error) {
	cfg := client.Config{URL: f.URL, User: cmp.Or(f.User, userdb.DefaultUsers[0]), CAFile: f.CA, Fingerprint: f.Fingerprint}
	if f.URL == "" {
		return cfg, usageError{text: "--user, --password-file, --ca and --fingerprint need --url"}
	}
	_, err := client.New(cfg) // report wrong flags before asking for the password
	if err == nil {
		cfg.Password, err = f.password(e, cfg.User)
	}
	return cfg, err
}

func (f *remoteFlags) password(e *env, user string) (string, error) {
	switch {
	case f.PasswordFile != "":
		secret, err := readSecret(f.PasswordFile, "password")
		return secret.Reveal(), err
	case os.Getenv(passwordVariable) != "":
		return os.Getenv(passwordVariable), nil
	case term.IsTerminal(int(os.Stdin.Fd())):
		return e.askSecret("Password of " + printable(user) + ": ")
	}
	return "", fmt.Errorf("the API needs the password of %s: use --password-file or set %s", user, passwordVariable)
}

// withCluster connects to the remote node's API, runs a command, and adds advice to any
// error.
func (f *remoteFlags) withCluster(e *env, h homeFlag, run func(apiclient.Cluster) error) error {
	if f.URL != "" && h.Home != "" {
		return usageError{text: "--home and --url can't be used together"}
	}
	cfg, err := f.clientConfig(e)
	if err != nil {
		return err
	}
	api, err := client.New(cfg)
	if err != nil {
		return err
	}
	defer api.Close()
	return withAPIRemedy(run(apiclient.Cluster{API: api}))
}

// withAPIRemedy appends advice to an error of the API's client. err may be nil.
func withAPIRemedy(err error) error {
	if _, untrusted := errors.AsType[*tls.CertificateVerificationError](err); untrusted {
		return fmt.Errorf("%w; give a copy of the node's api/configuration/ssl/server.crt with --ca, or its SHA-256 digest with --fingerprint", err)
	}
	if refusal, ok := errors.AsType[*client.Error](err); ok && refusal.Remediation != "" {
		// The advice refers to the remote machine. Replace its single quotes, so that
		// hint.go doesn't add our --home to the commands in it.
		return fmt.Errorf("%w. %s", err, strings.ReplaceAll(refusal.Remediation, "'", `"`))
	}
	return err
}

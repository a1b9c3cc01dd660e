package config

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"
)

// SSOReturnPath is the path in the web UI to which the provider sends a browser back.
const SSOReturnPath = "/page/sso/callback"

// SSO is the "sso" section of testudo.yaml: single sign-on by OpenID Connect
// (docs/reference/access.md#single-sign-on). Its paths are resolved.
type SSO struct {
	Issuer      string
	ClientID    string
	SecretFile  string
	CAFile      string
	PageURL     string   // the web UI's address for browsers, without a final slash
	Scopes      []string // none means the usual ones that the provider offers
	NameClaim   string
	UserInfo    bool
	SessionTime time.Duration
}

// IsUsed reports whether the settings name a provider.
func (s SSO) IsUsed() bool { return s.Issuer != "" }

// RedirectURI returns the address that must be registered with the provider.
func (s SSO) RedirectURI() string { return s.PageURL + SSOReturnPath }

func defaultSSO() SSO {
	return SSO{NameClaim: "preferred_username", UserInfo: true, SessionTime: 8 * time.Hour}
}

func ssoFields() []field {
	return []field{
		{path: "sso.issuer", check: checkIssuer, at: func(c *Config) any { return &c.SSO.Issuer },
			doc: "The URL of an OpenID Connect provider, exactly as the provider states it, such as https://id.example.org/realms/staff. " +
				"It needs HTTPS, except on this machine. 'testudo users claims' gives its people roles."},
		{path: "sso.client_id", check: anyText, at: func(c *Config) any { return &c.SSO.ClientID },
			doc: "The id of the application that is registered with the provider."},
		{path: "sso.client_secret_file", check: anyText, at: func(c *Config) any { return &c.SSO.SecretFile },
			doc: "A file whose first line is the application's secret, such as etc/sso.secret. " +
				"Of the nodes that have joined, only standbys get it."},
		{path: "sso.page_url", check: checkOrigin, at: func(c *Config) any { return &c.SSO.PageURL },
			doc: "The address at which people open the web UI, without a path, such as https://testudo.example.org:55000. " +
				"Register it with the provider, followed by " + SSOReturnPath + "."},
		{path: "sso.ca_file", check: anyText, at: func(c *Config) any { return &c.SSO.CAFile },
			doc: "A PEM file with the certificate authority of the provider; \"\" uses the system's authorities."},
		{path: "sso.scopes", check: checkScope, at: func(c *Config) any { return &c.SSO.Scopes },
			doc: "The scopes to ask for besides openid. [] means profile, email and groups, as far as the provider offers them. " +
				"If it refuses groups, the login goes on without that scope."},
		{path: "sso.name_claim", check: anyText, at: func(c *Config) any { return &c.SSO.NameClaim },
			doc: "The claim that names a person at the first login. If it is missing, the claim email or sub is used.",
			see: "docs/reference/access.md#names-of-people"},
		{path: "sso.userinfo", at: func(c *Config) any { return &c.SSO.UserInfo },
			doc: "Also ask the provider's UserInfo endpoint for claims."},
		{path: "sso.session_time", min: 60, max: 30 * day, at: func(c *Config) any { return &c.SSO.SessionTime },
			doc: "A session ends this long after the provider has confirmed the person."},
	}
}

// parseWebAddress accepts an HTTP or HTTPS URL without a login, a query or a fragment.
func parseWebAddress(text string) (*url.URL, bool) {
	u, err := url.Parse(text)
	if err != nil || u.Hostname() == "" || u.User != nil || strings.ContainsAny(text, "?#") {
		return nil, false
	}
	return u, u.Scheme == "https" || u.Scheme == "http"
}

func checkIssuer(text string) error {
	switch _, ok := parseWebAddress(text); {
	case text == "":
		return nil
	case !ok:
		return errors.New("must be a URL without a login or a query, such as https://id.example.org/realms/staff")
	case isPlainRemote(text):
		return errors.New("must begin with https://, because the client secret is sent there")
	case strings.Contains(text, "/.well-known/"):
		return errors.New("must end before /.well-known/")
	}
	return nil
}

func checkOrigin(text string) error {
	u, ok := parseWebAddress(strings.TrimSuffix(text, "/"))
	if text == "" || ok && u.Path == "" {
		return nil
	}
	return errors.New("must be a URL without a path, such as https://testudo.example.org:55000")
}

func checkScope(text string) error {
	if text == "" || strings.ContainsAny(text, ", \t\n") {
		return fmt.Errorf("%.64q is not one scope; write a list such as [profile, groups]", text)
	}
	return nil
}

// finishSSO resolves the section's paths, and checks that it is complete.
func (c *Config) finishSSO() []Problem {
	s := &c.SSO
	s.SecretFile = c.Abs(s.SecretFile)
	s.CAFile = c.Abs(s.CAFile)
	s.PageURL = strings.TrimSuffix(s.PageURL, "/")
	if !s.IsUsed() {
		return nil
	}
	r, line := c.place(0, "sso.issuer")
	require := func(value, what string) {
		if value == "" {
			r.errorf(line, "sso.issuer", "also needs %s", what)
		}
	}
	require(s.ClientID, "sso.client_id, the id of the application at the provider")
	require(s.SecretFile, "sso.client_secret_file, a file with the application's secret, which setting sso.client_secret writes")
	require(s.PageURL, "sso.page_url, the address at which people open the web UI")
	return r.problems
}

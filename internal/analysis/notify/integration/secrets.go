package integration

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"testudo/internal/installation/config"
	"testudo/internal/platform/credential"
)

// credentials holds the secrets of an integration, wherever the settings keep them.
type credentials struct {
	hookURL, apiKey string
	secrets         []string // the texts to redact from errors, the longest first
}

// minSecret is the minimum length at which a part of a setting counts as a secret.
const minSecret = 8

func readCredentials(c *config.Integration) (credentials, error) {
	var s credentials
	var urlErr, keyErr error
	s.hookURL, urlErr = readSecret("hook_url", c.HookURL, c.HookURLFile)
	s.apiKey, keyErr = readSecret("api_key", c.APIKey, c.APIKeyFile)
	s.hideURL(s.hookURL)
	s.hide(s.apiKey, c.Options.Reveal())
	options := json.NewDecoder(strings.NewReader(c.Options.Reveal()))
	for token, err := options.Token(); err == nil; token, err = options.Token() {
		text, _ := token.(string)
		s.hideParts(text)
	}
	return s, cmp.Or(urlErr, keyErr)
}

// readSecret returns the value of an option, or else the first line of the file that replaces it.
func readSecret(option string, value config.Secret, file string) (string, error) {
	if file == "" {
		return value.Reveal(), nil
	}
	text, err := credential.ReadSecret(file)
	if err != nil {
		return "", fmt.Errorf("<%s_file>: %w", option, err)
	}
	return strings.TrimSpace(text), nil
}

func (s *credentials) hide(secrets ...string) {
	s.secrets = append(s.secrets, secrets...)
	slices.SortFunc(s.secrets, func(a, b string) int { return len(b) - len(a) }) // one secret may contain another
}

func (s *credentials) hideParts(parts ...string) {
	s.hide(slices.DeleteFunc(parts, func(part string) bool { return len(part) < minSecret })...)
}

// hideURL also lists the parts of a URL, because programs and servers often print only one.
func (s *credentials) hideURL(text string) {
	s.hide(text)
	u, err := url.Parse(text)
	if err != nil {
		return
	}
	password, _ := u.User.Password()
	s.hide(password, u.RawQuery)
	if len(u.Path) > len("/") {
		s.hide(u.EscapedPath(), u.Path)
	}
	s.hideParts(strings.Split(u.Path, "/")...)
	for _, values := range u.Query() {
		s.hideParts(values...)
	}
}

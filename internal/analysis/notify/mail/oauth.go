package mail

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"testudo/internal/installation/config"
	"testudo/internal/platform/credential"
)

const (
	tokenTime   = 30 * time.Second // timeout for fetching a token
	oauthRemedy = "; check the settings mail.oauth_* in etc/testudo.yaml, and the client secret in mail.password_file"
)

// loadOAuth checks the settings of OAuth, and returns the refresh token if they name one.
func loadOAuth(c *config.Mail) (refreshToken string, err error) {
	switch {
	case c.OAuthTokenURL == "":
		return "", nil
	case c.OAuthClientID == "":
		return "", errors.New("mail.oauth_token_url needs mail.oauth_client_id; set it in etc/testudo.yaml")
	case c.OAuthRefreshTokenFile == "":
		return "", nil
	}
	if refreshToken, err = credential.ReadSecret(c.OAuthRefreshTokenFile); err != nil {
		return "", fmt.Errorf("read the refresh token: %w; check mail.oauth_refresh_token_file in etc/testudo.yaml", err)
	}
	return refreshToken, nil
}

// tokenCache keeps an OAuth access token between mails. The zero value is empty.
type tokenCache struct{ token *oauth2.Token }

// get returns an access token that lasts for a login, or "" if the settings don't use OAuth.
// The error may contain secrets.
func (t *tokenCache) get(ctx context.Context, c *config.Mail, s *security) (accessToken string, err error) {
	if c.OAuthTokenURL == "" || c.Username == "" {
		return "", nil
	}
	if t.token == nil || time.Until(t.token.Expiry) < commandTime {
		if t.token, err = fetchToken(ctx, c, s); err != nil {
			return "", err
		}
	}
	return t.token.AccessToken, nil
}

func (t *tokenCache) forget() { t.token = nil }

// fetchToken uses the refresh token if there is one, and otherwise only the client's credentials
// (RFC 6749, sections 6 and 4.4).
func fetchToken(ctx context.Context, c *config.Mail, s *security) (*oauth2.Token, error) {
	grant := clientcredentials.Config{
		TokenURL: c.OAuthTokenURL, ClientID: c.OAuthClientID, ClientSecret: s.password,
		Scopes: strings.Fields(c.OAuthScope), AuthStyle: oauth2.AuthStyleInParams,
	}
	if s.refreshToken != "" { // oauth2.Config would leave out the scope
		grant.EndpointParams = url.Values{"grant_type": {"refresh_token"}, "refresh_token": {s.refreshToken}}
	}
	client := &http.Client{
		Timeout:   tokenTime,
		Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true},
		// A redirection would take the secrets to another server.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	token, err := grant.Token(context.WithValue(ctx, oauth2.HTTPClient, client))
	if refusal, ok := errors.AsType[*oauth2.RetrieveError](err); ok { // its own text may have the whole body
		reason := refusal.Response.Status + " " + refusal.ErrorCode + " " + refusal.ErrorDescription
		return nil, errors.New(strings.TrimSpace(reason))
	}
	return token, err
}

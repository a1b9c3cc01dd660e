package auth

import (
	"context"
	"crypto/rand"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/coreos/go-oidc/v3/oidc"

	"testudo/internal/installation/config"
)

// This file chooses the scopes of a sign-on; see "The scope groups" in the package comment.

const (
	groupsScope  = "groups" // also the name of its claim
	invalidScope = "invalid_scope"

	// withoutGroupsMark ends the ticket of a sign-on that leaves out groupsScope.
	withoutGroupsMark = "-nogroups"
)

// chooseScopes returns openid with the configured scopes, or else with the usual ones that are
// offered. Some providers refuse a scope that they don't know.
func chooseScopes(configured, offered []string) []string {
	scopes := slices.Clone(configured)
	switch {
	case len(configured) > 0:
	case len(offered) == 0:
		scopes = []string{"profile", "email"}
	default:
		isUnknown := func(scope string) bool { return !slices.Contains(offered, scope) }
		scopes = slices.DeleteFunc([]string{"profile", "email", groupsScope}, isUnknown)
	}
	if slices.Contains(scopes, oidc.ScopeOpenID) {
		return scopes
	}
	return slices.Insert(scopes, 0, oidc.ScopeOpenID)
}

// withoutGroups returns a client that doesn't ask for groupsScope.
func (p *provider) withoutGroups() *provider {
	other := *p
	other.oauth.Scopes = slices.DeleteFunc(slices.Clone(p.oauth.Scopes), func(scope string) bool { return scope == groupsScope })
	return &other
}

// refusesScopes reports whether the provider answers a login's request with invalidScope.
func (p *provider) refusesScopes(ctx context.Context) bool {
	unused := flow{state: rand.Text(), nonce: rand.Text(), verifier: rand.Text()}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, p.loginURL(unused, false), http.NoBody)
	if err != nil {
		return false
	}
	answer, err := p.client.Do(request)
	if err != nil {
		return false
	}
	defer answer.Body.Close()
	back, err := url.Parse(answer.Header.Get("Location"))
	return err == nil && back.Query().Get("error") == invalidScope
}

// application identifies a client at a provider.
type application struct{ issuer, clientID string }

func applicationOf(settings config.SSO) application {
	return application{settings.Issuer, settings.ClientID}
}

// skipsGroups reports whether sign-ons leave out groupsScope, because the provider has refused it.
func (m *master) skipsGroups(settings config.SSO) bool {
	refused := m.groupsRefused.Load()
	return len(settings.Scopes) == 0 && refused != nil && *refused == applicationOf(settings)
}

// learnRefusedGroups reports whether a sign-on has failed only for groupsScope, which later ones then
// leave out. It asks the provider itself, because anybody can come back with that error.
func (m *master) learnRefusedGroups(ctx context.Context, settings config.SSO, back Return) bool {
	hasUsualScopes := len(settings.Scopes) == 0 && !strings.HasSuffix(back.Ticket, withoutGroupsMark)
	if back.Error != invalidScope || !hasUsualScopes {
		return false
	}
	if m.skipsGroups(settings) { // another sign-on has found it out meanwhile
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, providerTime)
	defer cancel()
	p, err := m.discovery.get(ctx, settings)
	if err != nil {
		return false
	}
	refusesOnlyGroups := p.refusesScopes(ctx) && !p.withoutGroups().refusesScopes(ctx)
	if !refusesOnlyGroups {
		return false
	}
	m.groupsRefused.Store(new(applicationOf(settings)))
	m.log.Info("The provider of single sign-on refuses the scope groups for this client, so logins go on without it.")
	return true
}

// noteMissingGroups marks a person who may lack the claim only because the sign-on left out
// groupsScope. The next sign-on asks for the scope again, which an administrator may have granted.
func (m *master) noteMissingGroups(p *person, ticket string) {
	if strings.HasSuffix(ticket, withoutGroupsMark) && p.claims[groupsScope] == nil {
		p.mayLackGroups = true
		m.groupsRefused.Store(nil)
	}
}

// Package auth checks the passwords of API users, and issues and checks their tokens
// (docs/reference/access.md). Every node has a Service, which rate-limits its callers and caches
// recent verdicts. The master makes all decisions.
//
// The files are:
//   - login.go and limits.go for logins, and token.go for the check of each request;
//   - master.go for the master's decisions, and functions.go to offer them to workers;
//   - ownpassword.go for the change of one's own password, and logout.go for the end of one session;
//   - relayed.go for the master's stricter rules for joined workers;
//   - remote.go to ask a Testudo master, and wazuh.go to ask a 4.7.5 master;
//   - signon.go, signonmaster.go, provider.go, scopes.go and person.go for single sign-on;
//   - apitoken.go for the long-lived tokens of scripts;
//   - claims.go, signature.go and keys.go for the tokens themselves.
//
// # Passwords
//
// The master remembers a right password for a minute, as a digest under a key that exists only in
// its memory; a new password takes effect at once. An unknown user costs as much time as a wrong
// password. Near the limit of failed logins, parallel attempts wait for each other, so that they
// can't pass the limit together.
//
// # Login tokens
//
// Verifying a signature takes milliseconds. So the master does it once for each token, and not at
// all for those that it has signed since it started. A worker relies on the master's verdict for
// half a second.
//
// A token has the time of its user's latest revocation, and any later revocation ends it. So
// revocations don't depend on a clock that was set back, or on the clocks of different masters. A
// new master accepts the tokens of a master whose clock was ahead by up to a token's lifetime, and
// ends them by its own clock.
//
// # Logging out
//
// All tokens of a session of the web UI have the same claim "sid". A logout stores that id beside
// the other revocations, so it survives a restart and a failover. If the master can't be reached,
// the node keeps the logout in memory and repeats it.
//
// A Wazuh master or one of Testudo 0.5 signs no such claim. A logout then revokes all login tokens
// of the user, because a copy of the cookie must not stay valid.
//
// # Single sign-on
//
// Only the master talks to the provider, so a worker needs no settings and can state no claims. A
// sign-on has two steps (docs/internals/extensions.md#single-sign-on):
//
//  1. The master makes a ticket from an expiry and a random text. State, nonce and PKCE verifier
//     are HMACs of the ticket under the signing key. The browser gets the ticket as a cookie, and
//     goes to the provider.
//  2. The browser comes back to any node, which passes ticket, state and code to the master. The
//     state must fit the ticket, which proves that a master made it and that this browser began
//     the login. The master redeems the code, verifies the ID token, asks UserInfo and signs a token.
//
// Nothing is stored between the steps, so a failover in between does no harm. A master accepts
// each ticket once; the next master relies on the provider to refuse a used code. A worker that
// sees a code has neither the verifier nor the client secret.
//
// A person's token has none of the provider's claims, and a renewal changes only its times. The
// master checks the token's "signed_on" against sso.session_time at each use, so no worker can
// prolong a session.
//
// # The scope groups
//
// Dex and Okta send the claim "groups" only for the scope of that name. Keycloak lists the scopes
// of all its clients as supported, and answers invalid_scope to a client that lacks one. So unless
// sso.scopes is set, sign-ons ask for the scope until the provider refuses it:
//
//  1. A browser comes back with invalid_scope. Anybody can claim that, so the master requests the
//     provider's login page itself, with and without the scope.
//  2. If only the first request is refused, the master remembers that in memory, and answers with
//     Refusal.Repeat. The node begins a new sign-on, and makes no audit record.
//  3. If a sign-on without the scope brings no claim "groups", the master forgets the refusal. It
//     admits that person only if no rule mentions the claim.
package auth

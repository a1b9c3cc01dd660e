package userdb

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/api/call/rbac"
	"testudo/internal/installation/errcode"
)

// A person is a user who logs in by single sign-on. A person has no password and no linked
// roles; in place of the hash, the database holds the Account and the roles of the last login
// (docs/internals/formats.md#people-of-single-sign-on-in-rbacdb).

// personPrefix begins the name of each person. The API refuses a colon in other users' names.
const personPrefix = "sso:"

// maxPersonName leaves room for the prefix and a number within a name's 64 characters.
const maxPersonName = 54

// IsPerson reports whether a user's name is that of a person who logs in by single sign-on.
func IsPerson(name string) bool { return strings.HasPrefix(name, personPrefix) }

// Account identifies a person at a provider. Unlike a name, it never passes to somebody else.
type Account struct{ Issuer, Subject string }

func issuerKey(issuer string) string { return fmt.Sprintf("oidc1:%x:", sha256.Sum256([]byte(issuer))) }

func (a Account) key() string {
	return fmt.Sprintf("%s%x", issuerKey(a.Issuer), sha256.Sum256([]byte(a.Subject)))
}

// IsFrom reports whether u is a person of the given provider.
func (u *User) IsFrom(issuer string) bool { return strings.HasPrefix(u.Hash, issuerKey(issuer)) }

// LastRoles returns the roles that a person's last login has found.
func (s *Snapshot) LastRoles(a Account) []int {
	u := s.Person(a)
	if u == nil {
		return nil
	}
	return u.heldRoles()
}

// heldRoles returns a user's linked roles, or the roles of a person's last login.
func (u *User) heldRoles() (roles []int) {
	if !IsPerson(u.Name) {
		return u.Roles
	}
	_, list, _ := strings.Cut(u.Hash, ",")
	for text := range strings.SplitSeq(list, ",") {
		if id, err := strconv.Atoi(text); err == nil {
			roles = append(roles, id)
		}
	}
	return roles
}

// UsesClaims reports whether a rule that gives people a role mentions one of the claims.
func (s *Snapshot) UsesClaims(names []string) bool {
	for id, d := range s.Rules {
		if len(d.Roles) == 0 || id < FirstID {
			continue
		}
		if rule, err := rbac.ParseStoredRule(d.JSON); err == nil && slices.ContainsFunc(names, rule.Mentions) {
			return true
		}
	}
	return false
}

// Person returns the user with this account, or nil.
func (s *Snapshot) Person(a Account) *User {
	key := a.key()
	for _, u := range s.Users {
		if strings.HasPrefix(u.Hash, key) {
			return u
		}
	}
	return nil
}

// NameFor returns the name of the person with this account. For a new person it returns a free
// name that resembles wanted. Names hold only plain ASCII and differ in more than their case, so
// that nobody can copy another person's.
func (s *Snapshot) NameFor(a Account, wanted string) string {
	if u := s.Person(a); u != nil {
		return u.Name
	}
	plain := strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= '0' && r <= '9' || strings.ContainsRune("@._+-", r) {
			return r
		}
		return '_'
	}, strings.ToLower(wanted))
	first := personPrefix + plain[:min(len(plain), maxPersonName)]
	name := first
	for n := 2; !s.isFreeFor(a, name); n++ {
		name = fmt.Sprintf("%s~%d", first, n)
	}
	return name
}

// SavePerson stores the roles that a login has found, and adds a new person who has a role. A
// change of roles revokes the person's tokens; even a further role may deny something.
func (tx *Tx) SavePerson(a Account, wanted string, roles []int) error {
	hash := []byte(a.key())
	for _, id := range roles {
		hash = fmt.Appendf(hash, ",%d", id)
	}
	u := tx.Before.Person(a)
	switch {
	case u == nil && len(roles) > 0:
		_, err := tx.AddUser(tx.Before.NameFor(a, wanted), string(hash))
		return err
	case u == nil, u.Hash == string(hash):
		return nil
	}
	if err := tx.change("UPDATE users SET password = ? WHERE id = ?", string(hash), u.ID); err != nil {
		return err
	}
	return tx.RevokeUser(u.ID)
}

// refusePerson returns errcode.UserSignsOn if the user is a person.
func (tx *Tx) refusePerson(id int) error {
	if u := tx.Before.Users[id]; u != nil && IsPerson(u.Name) {
		return errcode.New(errcode.UserSignsOn, nil)
	}
	return nil
}

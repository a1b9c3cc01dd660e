package userdb

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"testudo/internal/api/call/rbac"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/terminal"
)

// This file decides the users after a restore (docs/reference/backup.md#access-after-a-restore). All users,
// roles, policies and rules of the backup come back, but nobody gets more access than both the backup and the
// present state grant. The backup may have credentials that were revoked since, and the present state may
// have an intruder's.

// lockedHash replaces the password hash of a locked user. No password matches it, also in Wazuh.
const lockedHash = "!"

// maxNamed bounds the names in one note.
const maxNamed = 20

// IsLocked reports whether a restore has disabled the user's password. A new password unlocks the user.
func (u *User) IsLocked() bool { return u.Hash == lockedHash }

// withholding takes the revoked access out of a backup.
type withholding struct {
	backup, present *Snapshot
	restored        *Snapshot
	narrowed        map[int]bool // the backup's roles that were removed since, or grant less now

	// The names for the notes.
	removed, newPassword, fewerRights, unlinked, lostRunAs, lostRules []string
}

// withoutRevoked returns a copy of the backup s without the access that present lacks, and notes for the
// operator. The copy has the same objects, and no reverse links.
func (s *Snapshot) withoutRevoked(present *Snapshot) (restored *Snapshot, notes []string) {
	w := &withholding{backup: s, present: present, restored: new(*s), narrowed: map[int]bool{}}
	w.restored.Users = maps.Clone(s.Users)
	w.restored.Roles = maps.Clone(s.Roles)
	if present.Settings.Mode == rbac.White {
		w.restored.Settings.Mode = rbac.White
	}
	w.withholdRoles()
	for _, id := range s.IDs(Users) {
		w.withholdUser(s.Users[id])
	}
	return w.restored, w.notes()
}

// withholdRoles finds the narrowed roles, and unlinks the security rules that no longer give their role.
func (w *withholding) withholdRoles() {
	hasSameDenials := slices.Equal(w.backup.denyingRules(), w.present.denyingRules())
	for _, id := range w.backup.IDs(Roles) {
		role := *w.backup.Roles[id]
		now := w.present.RoleOf(role.Ref())
		w.narrowed[id] = !w.stillGrants(now, &role)
		if w.narrowed[id] {
			role.created = time.Now().UTC().Format(timeLayout) // a new Ref ends the role's API tokens, which would gain rights
		}
		role.Rules = nil
		for _, rule := range w.backup.Roles[id].Rules {
			definition := w.backup.Rules[rule]
			isLinked := !w.narrowed[id] && slices.Contains(w.present.rulesOf(now), string(definition.JSON))
			if rule < FirstID || isLinked && hasSameDenials {
				role.Rules = append(role.Rules, rule)
			} else {
				w.lostRules = append(w.lostRules, definition.Name+" ("+role.Name+")")
			}
		}
		w.restored.Roles[id] = &role
	}
}

// stillGrants reports whether the present role now, which may be nil, grants all that a role of the backup
// does, whichever other roles its holder has.
func (w *withholding) stillGrants(now, role *Role) bool {
	switch {
	case now == nil:
		return false
	case sameDefinitions(now.Policies, w.present.Policies, role.Policies, w.backup.Policies):
		return true
	case w.present.Denies(now), w.backup.Denies(role): // a denial may apply to a right from another role
		return false
	}
	// The mode black allows everything to a single role, which would hide an allow policy that overrides another role's denial.
	return covers(w.present.inWhiteMode(), []int{now.ID}, w.backup.inWhiteMode(), []int{role.ID})
}

// inWhiteMode returns a copy of s in which roles grant only what their policies allow.
func (s *Snapshot) inWhiteMode() *Snapshot {
	white := *s
	white.Settings.Mode = rbac.White
	return &white
}

// withholdUser gives a user only the roles and the password that the user still has.
func (w *withholding) withholdUser(archived *User) {
	if IsPerson(archived.Name) { // each login gets its roles from the security rules
		return
	}
	u := *archived
	w.restored.Users[u.ID] = &u
	now := w.present.User(u.Name)
	if now == nil {
		u.Hash = lockedHash
		w.removed = append(w.removed, u.Name)
		return
	}

	u.Roles = nil
	for _, id := range archived.Roles {
		if !w.narrowed[id] && slices.Contains(now.Roles, id) {
			u.Roles = append(u.Roles, id)
		} else {
			w.unlinked = append(w.unlinked, u.Name+" ("+w.backup.Roles[id].Name+")")
		}
	}
	if u.RunAs && !now.RunAs {
		u.RunAs = false
		w.lostRunAs = append(w.lostRunAs, u.Name)
	}

	// Fewer roles can mean more rights, because a role may deny something.
	gainsNothing := covers(w.present, now.Roles, w.restored, u.Roles) && covers(w.backup, archived.Roles, w.restored, u.Roles)
	switch {
	case now.Hash != archived.Hash:
		u.Hash = lockedHash
		w.newPassword = append(w.newPassword, u.Name)
	case !gainsNothing:
		u.Hash = lockedHash
		w.fewerRights = append(w.fewerRights, u.Name)
	}
}

func (w *withholding) notes() (notes []string) {
	add := func(text string, names []string) {
		if len(names) > 0 {
			notes = append(notes, text+": "+terminal.Printable(terminal.ListFirst(names, maxNamed))+".")
		}
	}
	var newer []string
	for _, id := range w.present.IDs(Users) {
		if name := w.present.Users[id].Name; w.backup.User(name) == nil {
			newer = append(newer, name)
		}
	}
	add("Users that are deleted, because the backup lacks them", newer)
	add("Users that come back locked, because they were removed since the backup", w.removed)
	add("Users that are locked, because their password has changed since the backup", w.newPassword)
	add("Users that are locked, because the backup's roles would give them more rights", w.fewerRights)
	if len(w.removed)+len(w.newPassword)+len(w.fewerRights) > 0 {
		notes = append(notes, "To unlock a user, set a password with 'testudo users password USER'.")
	}
	add("Users that don't get a role back, because it was unassigned, narrowed or removed since the backup", w.unlinked)
	add("Users that don't get run_as back", w.lostRunAs)
	add("Security rules that no longer give a role, because rules or roles have changed since the backup", w.lostRules)
	if w.restored.Settings != w.backup.Settings {
		notes = append(notes, "The RBAC mode stays white.")
	}
	return notes
}

// covers reports whether some roles of a grant all that some roles of b grant. Policies that can't be
// compared don't.
func covers(a *Snapshot, rolesOfA []int, b *Snapshot, rolesOfB []int) bool {
	granted, err := a.Permissions(rolesOfA)
	return err == nil && b.covers(granted, rolesOfB) == nil
}

// policiesOf returns the JSON of a role's policies, in their order.
func (s *Snapshot) policiesOf(r *Role) []string { return textsOf(s.Policies, r.Policies) }

// rulesOf returns the JSON of a role's security rules.
func (s *Snapshot) rulesOf(r *Role) []string { return textsOf(s.Rules, r.Rules) }

func textsOf(definitions map[int]*Definition, ids []int) []string {
	texts := make([]string, len(ids))
	for i, id := range ids {
		texts[i] = string(definitions[id].JSON)
	}
	return texts
}

// denyingRules describes each security rule that gives a role with a denial, in sorted order. Such a rule limits
// what the other rules give.
func (s *Snapshot) denyingRules() []string {
	all := map[string]bool{}
	for _, r := range s.Roles {
		if !s.Denies(r) {
			continue
		}
		for _, rule := range s.rulesOf(r) {
			all[fmt.Sprint(r.Ref(), rule, s.policiesOf(r))] = true
		}
	}
	return sorted.Keys(all)
}

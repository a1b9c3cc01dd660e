package userdb

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/installation/ledger"
)

// The table ledger.Security has these records:
//
//	users/ID, roles/ID, policies/ID, rules/ID   an entry with the object and its members
//	revoked-user/ID, revoked-role/ID            an entry with the time of the revocation
//	revoked-run_as/0                            the same, for all run_as tokens
//	removed-people/ID                           an entry with a reserved name and its account
//	ended-sessions/ID                           an entry with a session, its user and its expiry
//	files/NAME                                  the content of a file in Dir
//
// A reader ignores other keys and unknown fields. The next id of a kind follows from the
// highest one, so it needs no record.
const (
	revokedPrefix = "revoked-"
	removedKind   = "removed-people"
	endedKind     = "ended-sessions"
	filePrefix    = "files/"
)

// unknownCreation is stored in place of a missing creation time. Otherwise each master
// would fill in a different time from its own clock.
const unknownCreation = "1970-01-01 00:00:00.000000"

// entry is the JSON value of a record about the database.
type entry struct {
	Name       string `json:"name,omitempty"`
	Created    string `json:"created,omitempty"` // creation time, formatted with timeLayout
	Hash       string `json:"hash,omitempty"`
	RunAs      bool   `json:"run_as,omitempty"`
	Roles      []int  `json:"roles,omitempty"`
	Policies   []int  `json:"policies,omitempty"`
	Rules      []int  `json:"rules,omitempty"`
	Definition string `json:"definition,omitempty"` // kept as text, so that its formatting is preserved
	Until      int64  `json:"until,omitempty"`      // microseconds since 1970
	User       int    `json:"user,omitempty"`
	Confirmed  string `json:"confirmed,omitempty"` // see confirmedTable
}

// records maps each record's key to its value.
type records map[string]string

// records returns the content of the database, without the settings.
func (s *Snapshot) records() records {
	all := records{}
	add := func(kind string, id int, e entry) {
		value, _ := json.Marshal(e) // can't fail for this type
		all[kind+"/"+strconv.Itoa(id)] = string(value)
	}
	for id, u := range s.Users {
		add(string(Users), id, entry{Name: u.Name, Created: cmp.Or(u.created, unknownCreation), Hash: u.Hash, RunAs: u.RunAs, Roles: u.Roles})
	}
	for id, r := range s.Roles {
		add(string(Roles), id, entry{Name: r.Name, Created: cmp.Or(r.created, unknownCreation), Policies: r.Policies, Rules: r.Rules})
	}
	for _, k := range []Kind{Policies, Rules} {
		for id, d := range s.definitions(k) {
			add(string(k), id, entry{Name: d.Name, Created: cmp.Or(d.created, unknownCreation), Definition: string(d.JSON), Confirmed: d.confirmed})
		}
	}
	for who, at := range s.revoked {
		add(revokedPrefix+who.scope, who.id, entry{Until: at.UnixMicro()})
	}
	for name, p := range s.removed {
		add(removedKind, p.id, entry{Name: name, Hash: p.account})
	}
	for session, e := range s.ended {
		add(endedKind, e.id, entry{Name: session, User: e.user, Until: e.expires.UnixMicro()})
	}
	return all
}

// changesTo returns the changes that turn r into next.
func (r records) changesTo(next records) []ledger.Change {
	var changes []ledger.Change
	for key, value := range next {
		if r[key] != value {
			changes = append(changes, ledger.Put(ledger.Security, key, []byte(value)))
		}
	}
	for key := range r {
		if _, kept := next[key]; !kept {
			changes = append(changes, ledger.Delete(ledger.Security, key))
		}
	}
	return changes
}

// parseRecords builds a Snapshot from the ledger's records. Use the result only with
// Snapshot.save and Snapshot.records, because it lacks the reverse links, such as
// Role.Users.
func parseRecords(table iter.Seq[ledger.Record]) (*Snapshot, error) {
	s := newSnapshot()
	for r := range table {
		if err := s.addRecord(r); err != nil {
			return nil, fmt.Errorf("record %q of the ledger's table %s: %w", r.Key, ledger.Security, err)
		}
	}
	return s, nil
}

func (s *Snapshot) addRecord(r ledger.Record) error {
	kind, number, _ := strings.Cut(r.Key, "/")
	scope, isRevocation := strings.CutPrefix(kind, revokedPrefix)
	isRevocation = isRevocation && slices.Contains([]string{scopeUser, scopeRole, scopeRunAs}, scope)
	k := Kind(kind)
	if !isRevocation && !slices.Contains([]Kind{Users, Roles, Policies, Rules, removedKind, endedKind}, k) {
		return nil
	}
	var e entry
	id, err := strconv.Atoi(number)
	if err != nil || json.Unmarshal(r.Value, &e) != nil {
		return errors.New("invalid id or value") // omit the parser's error, which might quote a password hash
	}
	switch {
	case isRevocation:
		s.revoked[subject{scope, id}] = time.UnixMicro(e.Until)
	case k == removedKind:
		s.removed[e.Name] = removedPerson{id, e.Hash}
	case k == endedKind:
		s.ended[e.Name] = endedSession{id, e.User, time.UnixMicro(e.Until)}
	case k == Users:
		s.Users[id] = &User{ID: id, Name: e.Name, Hash: e.Hash, RunAs: e.RunAs, Roles: e.Roles, created: e.Created}
		s.byName[e.Name] = s.Users[id]
	case k == Roles:
		s.Roles[id] = &Role{ID: id, Name: e.Name, Policies: e.Policies, Rules: e.Rules, created: e.Created}
	case !json.Valid([]byte(e.Definition)):
		return errors.New("the definition isn't JSON")
	default:
		s.definitions(k)[id] = &Definition{ID: id, Name: e.Name, JSON: []byte(e.Definition), created: e.Created, confirmed: e.Confirmed}
	}
	return nil
}

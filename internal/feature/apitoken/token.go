package apitoken

import (
	"time"

	"testudo/internal/api/access/auth"
	"testudo/internal/api/access/userdb"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/secrettoken"
)

// token is the record of one token.
type token struct {
	Name     string     `json:"name"`
	Roles    []role     `json:"roles"`
	Maker    string     `json:"maker"`
	MakerRef userdb.Ref `json:"maker_ref,omitzero"` // zero for a local command
	Created  time.Time  `json:"created"`
	Expires  time.Time  `json:"expires"`
	LastUsed time.Time  `json:"last_used,omitzero"`
	Ended    ending     `json:"ended,omitempty"`
	Removed  int64      `json:"removed,omitempty"` // Unix milliseconds
}

// role is one of a token's roles, with the name that it had at first.
type role struct {
	userdb.Ref
	Name string `json:"name"`
}

// ending says why a token will never work again, although nobody has removed it.
type ending string

const (
	hasExpired ending = "expired"
	makerGone  ending = "maker"
	roleGone   ending = "role"
	restored   ending = "restore"
)

// RemovedAt implements secrettoken.Record.
func (t token) RemovedAt() int64 { return t.Removed }

func (t token) isListed() bool { return t.Removed == 0 }

func (t token) isLocal() bool { return t.MakerRef == userdb.Ref{} }

// user returns the name under which the token acts. It includes the maker, so that every audit record does.
func (t token) user() string { return auth.APITokenUser + t.Name + "/" + t.Maker }

func (t token) roleIDs() []int {
	ids := make([]int, len(t.Roles))
	for i, r := range t.Roles {
		ids[i] = r.ID
	}
	return ids
}

// tokens maps the hashes of tokens to their records.
type tokens map[string]token

func (ts tokens) listed() tokens { return secrettoken.Where(ts, token.isListed) }

// find returns the hash of the listed token with a name, or "".
func (ts tokens) find(name string) string {
	for hash, t := range ts {
		if t.isListed() && t.Name == name {
			return hash
		}
	}
	return ""
}

func (ts tokens) remove(hash string) {
	t := ts[hash]
	t.Removed = max(time.Now().UnixMilli(), 1)
	ts[hash] = t
}

// Table holds the API tokens, by hash (docs/internals/formats.md#the-table-of-api-tokens).
var Table = &ledger.Declaration{
	Name:      "tokens",
	Holds:     "the API tokens of scripts",
	Storage:   ledger.MergedTable,
	OnRestore: ledger.Merge("kept; on a new disk they end", keepPresent),
	Revoke:    endRestored,
	IfLost: "All API tokens end, because the backup can't say which were removed since. " +
		"'testudo tokens list' shows those to add again.",
	IfUnreadable: ledger.AwaitRepair,
	Check:        ledger.IsJSON[token],

	WhileUnreadable: "No API token works.",
}

func decode(records ledger.Records) tokens { return ledger.DecodeJSON[token](records) }

// keepPresent takes only the removals from the other version, unless there is no present one.
func keepPresent(r ledger.Restore) (ledger.Records, bool) {
	present := decode(r.Present)
	other := decode(r.Backup)
	if r.HasPresent() {
		return ledger.EncodeJSON(secrettoken.Merge(present, secrettoken.Removed(other))), true
	}
	return ledger.EncodeJSON(secrettoken.Merge(other, secrettoken.Removed(present))), false
}

// endRestored ends a token that comes back from a backup, because it may have been removed since.
func endRestored(hash string, value []byte) []byte {
	t := decode(ledger.Records{hash: value})[hash]
	if t.Ended != "" || !t.isListed() {
		return value
	}
	t.Ended = restored
	return ledger.EncodeJSON(tokens{hash: t})[hash]
}

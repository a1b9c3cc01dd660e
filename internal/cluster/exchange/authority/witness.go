package authority

import (
	"context"
	"encoding/json"
	"log/slog"
	"time"

	"testudo/internal/cluster/election/replica"
	"testudo/internal/installation/identity"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
)

const witnessInterval = 250 * time.Millisecond

// RunWitness keeps a witness's identity current until ctx ends. A witness has no session with
// the master, so it reads its credentials, or the token of a migration, from its ledger.
func RunWitness(ctx context.Context, own *identity.Holder, r *replica.Replica, log *slog.Logger) error {
	var (
		failures logging.Recurring
		tried    string // the last token of a migration
	)
	for lifecycle.Sleep(ctx, witnessInterval) {
		var err error
		if s := r.Status(); s.Master == "" { // the ledger may be older than the identity
			continue
		} else if own.Has() {
			err = refresh(own, r)
		} else if text := findToken(r, s.Name); text != "" && text != tried {
			tried = text
			token, _ := identity.ParseToken(text) // the master has written it
			err = identity.Join(ctx, token, identity.JoinRequest{Name: s.Name}, func(j identity.Joined) error { return own.Save(j.Identity) })
		}
		if err != nil && ctx.Err() == nil {
			failures.Fail(log, slog.LevelError, "Can't update the witness's identity.", slog.Any("error", err))
		}
	}
	return nil
}

// refresh saves the witness's newest credentials from the ledger.
func refresh(own *identity.Holder, r *replica.Replica) error {
	var (
		authority root
		n         record
	)
	read := func(key string, into any) bool {
		stored, ok := r.Get(Table.Name, key)
		return ok && json.Unmarshal(stored.Value, into) == nil
	}
	self, _ := own.Self()
	if !read(rootKey, &authority) || !read(nodePrefix+string(self.Key), &n) || n.Issuer != authority.Trust.Authority {
		return nil
	}
	next, _ := own.Identity()
	next.Credentials = authority.credentials(&n)
	return own.Save(next)
}

// findToken returns the token of the newest migration that invites the named witness, or "".
func findToken(r *replica.Replica, name string) string {
	var newest invitation
	for stored := range r.All(Table.Name) {
		var i invitation
		if json.Unmarshal(stored.Value, &i) == nil && i.For == name && i.Created.After(newest.Created) {
			newest = i
		}
	}
	return newest.Token
}

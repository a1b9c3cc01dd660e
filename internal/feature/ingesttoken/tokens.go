// Package ingesttoken keeps the tokens of the HTTP input on all nodes (docs/internals/ingest-tokens.md).
//
// A token is added once and removed once, and a removed token stays on record. So any two copies of
// the table can be merged, and no restore or change of master undoes a removal that one copy knows.
package ingesttoken

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base32"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"time"

	"testudo/internal/analysis/input/httpinput"
	"testudo/internal/analysis/service"
	"testudo/internal/platform/lazyregexp"
)

const (
	tokenPrefix = "tsend_"
	maxValid    = httpinput.MaxSenders
	maxRemoved  = 4000
	maxField    = 128
)

// token is the record of one token.
type token struct {
	httpinput.Sender
	Added   int64 `json:"added"`             // Unix milliseconds
	Removed int64 `json:"removed,omitempty"` // likewise; 0 while the token is valid
	// Receipt is a secret that a joined worker learns only with the token's removal. With it, the
	// worker proves that removal to a restored master.
	Receipt string `json:"receipt,omitempty"`
}

func (t token) isValid() bool { return t.Removed == 0 }

// tokens maps the hashes of tokens to their records.
type tokens map[string]token

// newSecret returns a token: tokenPrefix, random characters, '_' and the encoded name of its sender.
// The name grants nothing. With it, a cluster that has lost the token's record can still name the sender.
func newSecret(name string) string {
	return tokenPrefix + rand.Text() + "_" + nameEncoding.EncodeToString([]byte(name))
}

var (
	nameEncoding = base32.StdEncoding.WithPadding(base32.NoPadding)
	// secretForm also matches the tokens of 0.4, which have no name.
	secretForm = lazyregexp.New(`^` + tokenPrefix + `[A-Z2-7]{26}(?:_([A-Z2-7]{1,103}))?$`)
)

// parseSecret returns the name in a token, or "" if the token has no valid name.
func parseSecret(secret string) (name string, isWellFormed bool) {
	match := secretForm.FindStringSubmatch(secret)
	if match == nil {
		return "", false
	}
	decoded, err := nameEncoding.DecodeString(match[1])
	if err != nil || !validName.MatchString(string(decoded)) {
		return "", true
	}
	return string(decoded), true
}

// hashOf needs no salt or stretching, because a token has 128 random bits.
func hashOf(secret string) string {
	sum := sha256.Sum256([]byte(secret))
	return hex.EncodeToString(sum[:])
}

// where returns the tokens that meet a condition, in a new map.
func (ts tokens) where(holds func(token) bool) tokens {
	found := tokens{}
	for hash, t := range ts {
		if holds(t) {
			found[hash] = t
		}
	}
	return found
}

func (ts tokens) removed() tokens { return ts.where(func(t token) bool { return !t.isValid() }) }

func (ts tokens) remove(hash string) {
	t := ts[hash]
	t.Removed = time.Now().UnixMilli()
	ts[hash] = t
}

// of returns the hashes of a sender's valid tokens, oldest first.
func (ts tokens) of(name string) []string {
	own := ts.where(func(t token) bool { return t.isValid() && t.Name == name })
	return slices.SortedFunc(maps.Keys(own), func(a, b string) int { return cmp.Compare(ts[a].Added, ts[b].Added) })
}

// merged returns ts with the additions and removals of other, in a new map. It keeps the latest
// maxRemoved removals.
func (ts tokens) merged(other tokens) tokens {
	all := tokens{}
	maps.Copy(all, ts)
	for hash, t := range other {
		own, isKnown := all[hash]
		isRemoval := own.isValid() && !t.isValid()
		if !isKnown || isRemoval {
			all[hash] = t
		}
	}
	removed := slices.SortedFunc(maps.Keys(all.removed()), func(a, b string) int {
		return cmp.Or(cmp.Compare(all[b].Removed, all[a].Removed), cmp.Compare(a, b))
	})
	for _, hash := range removed[min(maxRemoved, len(removed)):] {
		delete(all, hash)
	}
	return all
}

// validName admits no name that looks like an agent, an address or a file.
var validName = lazyregexp.New(`^[a-z][a-z0-9._-]{0,63}$`)

func checkSender(s httpinput.Sender) error {
	switch {
	case !validName.MatchString(s.Name):
		return fmt.Errorf("%.80q can't be a sender's name; begin with a letter, and use up to 64 of a-z, 0-9, '.', '_' and '-'", s.Name)
	case service.IsReservedLocation(s.Name):
		return fmt.Errorf("%s is reserved for the events of nodes and agents' modules; choose a name such as my-%[1]s-logs", s.Name)
	case len(s.Field) > maxField:
		return fmt.Errorf("the name of the field is longer than %d bytes", maxField)
	}
	return nil
}

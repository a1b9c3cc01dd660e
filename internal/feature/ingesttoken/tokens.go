package ingesttoken

import (
	"cmp"
	"encoding/base32"
	"fmt"
	"maps"
	"slices"
	"time"

	"testudo/internal/analysis/input/httpinput"
	"testudo/internal/analysis/service"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/secrettoken"
)

const (
	tokenPrefix = "tsend_"
	maxValid    = httpinput.MaxSenders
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

// RemovedAt implements secrettoken.Record.
func (t token) RemovedAt() int64 { return t.Removed }

// tokens maps the hashes of tokens to their records.
type tokens map[string]token

// newSecret returns a token: tokenPrefix, random characters, '_' and the encoded name of its sender.
// The name grants nothing. With it, a cluster that has lost the token's record can still name the sender.
func newSecret(name string) string {
	return secrettoken.New(tokenPrefix) + "_" + nameEncoding.EncodeToString([]byte(name))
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

func (ts tokens) valid() tokens { return secrettoken.Where(ts, token.isValid) }

func (ts tokens) remove(hash string) {
	t := ts[hash]
	t.Removed = time.Now().UnixMilli()
	ts[hash] = t
}

// of returns the hashes of a sender's valid tokens, oldest first.
func (ts tokens) of(name string) []string {
	own := secrettoken.Where(ts, func(t token) bool { return t.isValid() && t.Name == name })
	return slices.SortedFunc(maps.Keys(own), func(a, b string) int { return cmp.Compare(ts[a].Added, ts[b].Added) })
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

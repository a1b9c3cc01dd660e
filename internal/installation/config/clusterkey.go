package config

import (
	"bytes"
	"errors"
	"regexp"
	"slices"

	"testudo/internal/platform/lazyregexp"
)

// RefuseKeySetting is the setting of testudo.yaml that turns the shared key off.
const RefuseKeySetting = "refuse_shared_key"

// keyForm matches a valid cluster key. It excludes non-ASCII letters: Wazuh accepts
// them in its configuration check, but then fails at run time.
var keyForm = lazyregexp.New(`^[A-Za-z0-9_]{32}$`)

// IsClusterKey reports whether text has the form of the cluster's shared key.
func IsClusterKey(text string) bool { return keyForm.MatchString(text) }

// NeedsKey reports whether the shared key is the only way in which the node can connect to others.
func (c *Config) NeedsKey() bool { return !c.HasIdentity && !c.Testudo.RefuseSharedKey }

var clusterTag = lazyregexp.New(`(?i)<cluster\s*>`)

// WithClusterKey returns the text of an ossec.conf with key as the <key> of its <cluster>
// section. All other text stays as it is.
func WithClusterKey(text []byte, key Secret) ([]byte, error) {
	keyOf := func(text []byte) Secret {
		cluster, _ := CheckConf(ConfPath, bytes.NewReader(text))
		return cluster.Key
	}
	// A match may be in a comment or an overridden section, so the parser judges each edit.
	if old := keyOf(text); old != "" {
		for _, at := range regexp.MustCompile(regexp.QuoteMeta(old.Reveal())).FindAllIndex(text, -1) {
			if edited := slices.Concat(text[:at[0]], []byte(key), text[at[1]:]); keyOf(edited) == key {
				return edited, nil
			}
		}
	}
	for _, at := range clusterTag.FindAllIndex(text, -1) {
		if edited := slices.Concat(text[:at[1]], []byte("\n    <key>"+key+"</key>"), text[at[1]:]); keyOf(edited) == key {
			return edited, nil
		}
	}
	return nil, errors.New("the file has no readable <cluster> section; 'testudo node -t' shows its errors")
}

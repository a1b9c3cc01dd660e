// Package confedit changes settings by their keys, as "testudo config set" and the web UI do
// (docs/settings.md). A Draft edits the texts of ossec.conf and testudo.yaml, and keeps all other bytes.
// Secrets go into files of their own. The package writes nothing; cluster/exchange/settings checks a
// Draft's result, and installs it.
//
// Keys have no store of their own: the files are the only record, so an editor and a command never
// disagree. An edit replaces only the bytes of one value.
package confedit

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
)

// Files maps paths in the home to the contents of files.
type Files = map[string][]byte

// Draft holds the files of a node's settings during one change. After an error, discard it.
type Draft struct {
	files   Files
	load    func(Files) *config.Config
	keys    []*Key
	touched []string
	given   []string // the keys that Set was called for

	// The parsed files, or nil after a change.
	yaml map[string]*yaml.Node
	conf *conf
}

// NewDraft returns a Draft of a node's files, with the credentials that its settings name. load parses
// such files, and ignores their problems.
func NewDraft(files Files, load func(Files) *config.Config) *Draft {
	return &Draft{files: maps.Clone(files), load: load, keys: fixedKeys()}
}

// Clone returns a Draft that later changes of d don't affect.
func (d *Draft) Clone() *Draft { return &Draft{files: maps.Clone(d.files), load: d.load, keys: d.keys} }

// Files returns the edited files. Don't modify them.
func (d *Draft) Files() Files { return d.files }

// Config parses the edited files, without the node's overrides.
func (d *Draft) Config() *config.Config {
	files := maps.Clone(d.files)
	delete(files, layout.Overrides)
	return d.load(files)
}

// Overridden returns the keys of the node's overrides.yaml.
func (d *Draft) Overridden() []string { return d.load(d.files).Overridden() }

// Touched returns the settings that were set or unset, even to the value that they had. They have their
// paths in the files, such as "global.logall_json"; a whole section of ossec.conf has its name.
func (d *Draft) Touched() []string { return d.touched }

// Touch adds a setting or section to the result of Touched. It is for a change that finds it as wanted.
func (d *Draft) Touch(setting string) {
	if !slices.Contains(d.touched, setting) {
		d.touched = append(d.touched, setting)
	}
}

// KeyError is the error for a key that doesn't exist, or can't take a value.
type KeyError struct {
	Key string
	Err error
}

func (e *KeyError) Error() string { return fmt.Sprintf("%.200s: %s", e.Key, e.Err) }

func (e *KeyError) Unwrap() error { return e.Err }

// Set gives a key a value: the items of a list, or else one text. The error is a *KeyError, and never
// quotes a secret.
func (d *Draft) Set(name string, typed ...string) error {
	k, err := d.Key(name)
	if err != nil {
		return err
	}
	values, err := k.Parse(typed)
	if err != nil {
		return &KeyError{name, err}
	}
	d.given = append(d.given, name)
	return d.change(k, func() error {
		if present, isSet := d.Get(k); isSet && slices.Equal(present, values) {
			return nil
		}
		return k.place.set(d, values)
	})
}

// change runs an edit of a key. Only the key counts as touched, not the options that make it up.
func (d *Draft) change(k *Key, edit func() error) error {
	d.Touch(k.Setting)
	touched := d.touched
	err := edit()
	d.touched = slices.Clip(touched)
	if err != nil {
		return &KeyError{k.Path, err}
	}
	return nil
}

// Unset returns a key to its default. The error is a *KeyError.
func (d *Draft) Unset(name string) error {
	k, err := d.Key(name)
	if err != nil {
		return err
	}
	return d.change(k, func() error { return k.place.unset(d) })
}

// Get returns the value that the files have for a key. For a secret in a file that the Draft lacks, isSet
// is true and values is empty.
func (d *Draft) Get(k *Key) (values []string, isSet bool) {
	written, isSet := k.place.get(d)
	if !isSet {
		return nil, false
	}
	parsed, err := k.Parse(written)
	if err != nil && k.Kind != config.KindPEM { // such a file may hold a private key instead
		return written, true
	}
	return parsed, true
}

// PutSecret stores a file in layout.SecretsDir, and returns its path. The file follows the master once a
// setting names it. name must be a plain file name.
func (d *Draft) PutSecret(name, content string) (file string) {
	file = secretFile(name)
	d.files[file] = []byte(content)
	return file
}

// Secret returns the content of a file that a setting names, or nil if the file doesn't follow the master.
func (d *Draft) Secret(file string) []byte { return d.files[file] }

// RemoveSecret deletes a file of PutSecret. It leaves other files alone, because an operator has made them.
func (d *Draft) RemoveSecret(file string) {
	if IsManaged(file) {
		delete(d.files, file)
	}
}

// IsManaged reports whether a path in the home is that of a file of Draft.PutSecret.
func IsManaged(file string) bool { return path.Dir(file) == layout.SecretsDir }

func secretFile(name string) string { return layout.SecretsDir + "/" + path.Base(name) }

// recipients lists, for each secret that a node sends, the keys that decide which server gets it.
var recipients = map[string][]string{
	"mail.password":            {"mail.server", "mail.oauth_token_url", "mail.ca"},
	"mail.oauth_refresh_token": {"mail.oauth_token_url", "mail.ca"},
	"indexer.password":         {"indexer.hosts", "indexer.ca"},
	"sso.client_secret":        {"sso.issuer", "sso.ca"},
	"heartbeat.url":            {"heartbeat.proxy_url", "heartbeat.ca"},
}

// CheckRecipients returns a *KeyError if the change since before would send a stored secret to another
// server. Whoever may change settings could otherwise read every secret.
func (d *Draft) CheckRecipients(before *Draft) error {
	for _, secret := range slices.Sorted(maps.Keys(recipients)) {
		_, isSet := d.Get(d.fixedKey(secret))
		if !isSet || slices.Contains(d.given, secret) {
			continue
		}
		for _, name := range recipients[secret] {
			was, _ := before.Get(d.fixedKey(name))
			now, _ := d.Get(d.fixedKey(name))
			if len(now) > 0 && !slices.Equal(was, now) {
				return &KeyError{name, fmt.Errorf("this could send the stored %s to another server; "+
					"set %[1]s again in the same change, or unset it first", secret)}
			}
		}
	}
	return nil
}

// checkLine refuses a text that can't stand on one line of a file.
func checkLine(text string) error {
	const maxBytes = 4000
	isBreak := func(r rune) bool {
		return r < ' ' || r >= 0x7f && r < 0xa0 || r == '\u2028' || r == '\u2029' || r == '\ufffd'
	}
	if len(text) > maxBytes {
		return fmt.Errorf("it is longer than %d bytes", maxBytes)
	}
	if strings.ContainsFunc(text, isBreak) {
		return errors.New("it must be one line of UTF-8 text, without control characters")
	}
	return nil
}

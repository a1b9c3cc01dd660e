package confedit

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/localsettings"
	"testudo/internal/platform/spelling"
	"testudo/internal/platform/yamledit"
)

// Key is a setting that a Draft can change. Declaration.Path is its name.
type Key struct {
	config.Declaration
	Setting string // its path in the files, which differs for a plain name or a secret
	File    string // the file that has it or names it
	IsOwn   bool   // each node has its own value
	IsPath  bool   // it names a file or a program on the node
	// IsWritten is true if only the files know the value; otherwise Declaration.Value returns it.
	IsWritten bool

	content string // with IsPath, the file in which another key stores the content
	parse   func(typed []string) ([]string, error)
	place   place
}

// place is where the files keep a key's value.
type place interface {
	get(d *Draft) (values []string, isSet bool)
	set(d *Draft, values []string) error
	unset(d *Draft) error
}

// IsHidden reports whether a key's value must not be shown.
func (k *Key) IsHidden() bool { return k.Kind == config.KindSecret || k.Kind == config.KindURL }

// IsFileOfContent reports whether a path is the one that this key gets when its file's content is set, as
// mail.password_file does with mail.password.
func (k *Key) IsFileOfContent(path string) bool { return path != "" && path == k.content }

const maxItems = 1000

// Parse validates a user's input, and normalises it. The error names the valid values.
func (k *Key) Parse(typed []string) ([]string, error) {
	values, err := k.parse(typed)
	if len(values) > maxItems {
		err = fmt.Errorf("it has more than %d items", maxItems)
	}
	for i := 0; err == nil && k.Kind != config.KindPEM && i < len(values); i++ {
		err = checkLine(values[i])
	}
	if err == nil {
		return values, nil
	}
	if strings.Contains(err.Error(), k.Takes) {
		return nil, err
	}
	return nil, fmt.Errorf("%w; it takes %s", err, k.Takes)
}

// Keys returns all keys, with those of the lists that the files have.
func (d *Draft) Keys() []*Key {
	all := slices.Clone(d.keys)
	for _, name := range yamledit.Names(d.yamlValues()[listsSection]) {
		keys, _ := listKeys(name) // Load reports a bad name
		all = append(all, keys...)
	}
	return all
}

// Key returns the key with a name. The error is a *KeyError, which suggests similar names.
func (d *Draft) Key(name string) (*Key, error) {
	known := d.keys
	if list, isList := listOf(name); isList {
		var err error
		if known, err = listKeys(list); err != nil {
			return nil, &KeyError{name, err}
		}
	}
	var names, related []string
	for _, k := range known {
		if k.Path == name {
			return k, nil
		}
		names = append(names, k.Path)
		if k.Setting == name || strings.HasSuffix(k.Setting, "."+name) || strings.HasSuffix(k.Path, "."+name) {
			related = append(related, k.Path)
		}
	}
	if related == nil {
		related = spelling.Closest(name, names)
	}
	const mostSuggestions = 5
	hint := spelling.Question(related[:min(len(related), mostSuggestions)])
	if hint == "" {
		hint = "; 'testudo config get --all' lists them"
	}
	return nil, &KeyError{name, errors.New("there is no such setting" + hint)}
}

// NameOf returns the plain name of an option of ossec.conf, such as "global.email_from". Any other setting
// keeps its path.
func (d *Draft) NameOf(setting string) string {
	for _, k := range d.keys {
		if k.File == config.ConfPath && k.Setting == setting && setting != syslogSetting {
			return k.Path
		}
	}
	return cmp.Or(setting, config.ConfPath)
}

// Lookup is Draft.Key for a caller without files.
func Lookup(name string) (*Key, error) { return NewDraft(nil, nil).Key(name) }

// fixedKey returns a key of fixedKeys.
func (d *Draft) fixedKey(name string) *Key {
	return d.keys[slices.IndexFunc(d.keys, func(k *Key) bool { return k.Path == name })]
}

// fixedKeys returns the keys that don't depend on the files, by sections.
func fixedKeys() (keys []*Key) {
	for _, declared := range config.ConfDeclarations() {
		keys = append(keys, confKey(declared))
	}
	keys = append(keys, enrolmentPasswordKey(), openEnrolmentKey())
	keys = append(keys, yamlKeys(config.Declarations())...)
	keys = append(keys, mastersKey())
	section := func(k *Key) string {
		name, _, _ := strings.Cut(k.Path, ".")
		return name
	}
	slices.SortStableFunc(keys, func(a, b *Key) int { return strings.Compare(section(a), section(b)) })
	return keys
}

// pathSettings lists the settings that name a file or program, although they don't end in _file.
var pathSettings = []string{"executor.program", "indexer.ca_files", "indexer.certificate", "indexer.key"}

// yamlKeys returns the keys of settings in testudo.yaml. A setting that names a file also gets a key for
// that file's content.
func yamlKeys(declarations []config.Declaration) (keys []*Key) {
	for _, declared := range declarations {
		k := &Key{
			Declaration: declared,
			Setting:     declared.Path,
			File:        layout.Settings,
			IsOwn:       localsettings.IsOwn(declared.Path),
			IsPath:      strings.HasSuffix(declared.Path, "_file") || slices.Contains(pathSettings, declared.Path),
			parse:       declared.Parse,
			place:       yamlValue{declared.Path, declared.Kind},
		}
		if k.IsPath && strings.HasSuffix(k.Path, ".url_file") {
			storeURLInFile(keys[len(keys)-1], k)
		} else if k.IsPath {
			keys = append(keys, contentKeys(k)...)
		}
		keys = append(keys, k)
	}
	return keys
}

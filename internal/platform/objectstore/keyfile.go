package objectstore

import (
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/platform/textfile"
)

// parseKeys reads a credentials file (docs/reference/stores.md#keys). Its errors quote nothing of
// the file.
func parseKeys(data []byte) (k keys, err error) {
	text, err := textfile.Clean(data)
	if err != nil {
		return k, err
	}
	trimmed := strings.TrimSpace(text)
	firstLine, _, _ := strings.Cut(strings.ToLower(trimmed), "\n")
	namesBothKeys := strings.Contains(firstLine, "access key id") && strings.Contains(firstLine, "secret access key")
	switch {
	case strings.HasPrefix(trimmed, "{"):
		err = k.readJSON([]byte(trimmed))
	case namesBothKeys && !isComment(firstLine):
		err = k.readCSV(trimmed)
	default:
		k, err = readProfiles(text)
	}
	if err != nil {
		return keys{}, err
	}
	return k, k.check()
}

func (k *keys) check() error {
	switch {
	case k.id == "":
		return errors.New("the access key is missing")
	case k.secret == "":
		return errors.New("the secret key is missing")
	case strings.ContainsFunc(k.id+k.token, isBlankOrExotic),
		textfile.HasHiddenSpace(k.secret),
		strings.ContainsAny(k.secret, "“”‘’"):
		return errors.New("a key has a space, a curly quote or an invisible character; type it again")
	}
	return nil
}

func isBlankOrExotic(r rune) bool { return r <= ' ' || r > '~' }

func isComment(line string) bool { return line == "" || line[0] == '#' || line[0] == ';' }

// field returns the place for a value, by any of the names that tools give it. It returns nil for
// other names.
func (k *keys) field(name string) *string {
	name = strings.ToLower(strings.TrimSpace(name))
	name = strings.NewReplacer("_", "", "-", "", " ", "", `"`, "").Replace(name)
	switch {
	case strings.HasSuffix(name, "secretaccesskey"), strings.HasSuffix(name, "secretkey"):
		return &k.secret
	case strings.HasSuffix(name, "accesskeyid"), strings.HasSuffix(name, "accesskey"):
		return &k.id
	case strings.HasSuffix(name, "sessiontoken"):
		return &k.token
	}
	return nil
}

// set stores a value, and ignores those that aren't keys.
func (k *keys) set(name, value string) error {
	at := k.field(name)
	if at == nil {
		return nil
	}
	value = strings.TrimSpace(value)
	if *at != "" && *at != value {
		return errors.New("there is a second key; keep only one")
	}
	*at = value
	return nil
}

// readJSON reads the files of MinIO's console and the output of AWS's commands, which wrap the keys
// in an object.
func (k *keys) readJSON(text []byte) error {
	var members map[string]json.RawMessage
	if json.Unmarshal(text, &members) != nil {
		return errors.New("it starts like JSON, but isn't valid")
	}
	for _, wrapper := range []string{"AccessKey", "Credentials"} {
		var inner map[string]json.RawMessage
		if json.Unmarshal(members[wrapper], &inner) == nil {
			members = inner
		}
	}
	for name, raw := range members {
		var value string
		if json.Unmarshal(raw, &value) != nil {
			continue
		}
		if err := k.set(name, value); err != nil {
			return err
		}
	}
	return nil
}

// readCSV reads the file that AWS's console offers for a new key.
func (k *keys) readCSV(text string) error {
	reader := csv.NewReader(strings.NewReader(text))
	reader.TrimLeadingSpace = true
	if at := strings.IndexAny(text, ",;\t"); at >= 0 {
		reader.Comma = rune(text[at])
	}
	rows, err := reader.ReadAll()
	rows = slices.DeleteFunc(rows, func(row []string) bool { return strings.Join(row, "") == "" })
	if err != nil || len(rows) != 2 {
		return errors.New("a table must have a header and one row of keys")
	}

	for i, name := range rows[0] {
		if err := k.set(name, rows[1][i]); err != nil {
			return err
		}
	}
	return nil
}

// readProfiles reads lines of NAME=VALUE or NAME: VALUE. Of several [profiles], it takes the default.
func readProfiles(text string) (keys, error) {
	profiles := map[string]keys{}
	profile := "default"
	var lines []string // without comments
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		if isComment(line) || line == "---" {
			continue
		}
		lines = append(lines, line)
		if heading, ok := strings.CutPrefix(line, "["); ok {
			heading, _, _ = strings.Cut(heading, "]")
			profile = strings.ToLower(strings.TrimSpace(heading))
			continue
		}

		at := strings.IndexAny(line, "=:")
		if at < 0 {
			return keys{}, fmt.Errorf("line %d isn't NAME=VALUE", i+1)
		}
		k := profiles[profile]
		if err := k.set(line[:at], unquote(line[at+1:])); err != nil {
			return keys{}, fmt.Errorf("line %d: %w", i+1, err)
		}
		if k != (keys{}) {
			profiles[profile] = k
		}
	}

	for name, k := range profiles {
		if name == "default" || len(profiles) == 1 {
			return k, nil
		}
	}
	if len(profiles) > 1 {
		return keys{}, errors.New("it has several profiles; keep one, or call it [default]")
	}
	if len(lines) == 1 && strings.Count(lines[0], ":") == 1 && !strings.Contains(lines[0], " ") {
		id, secret, _ := strings.Cut(lines[0], ":") // the form of s3fs
		return keys{id: id, secret: secret}, nil
	}
	return keys{}, nil
}

// unquote returns a value without its quotes, and without a comment after it.
func unquote(value string) string {
	value = strings.TrimSpace(value)
	for _, quote := range []string{`"`, `'`} {
		if rest, ok := strings.CutPrefix(value, quote); ok {
			value, _, _ = strings.Cut(rest, quote)
			return value
		}
	}
	for _, comment := range []string{" #", "\t#", " ;", "\t;"} {
		value, _, _ = strings.Cut(value, comment)
	}
	return value
}

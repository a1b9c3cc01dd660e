package confedit

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"testudo/internal/installation/config"
	"testudo/internal/platform/textfile"
)

// This file has the keys whose value is the content of a file, such as mail.password. They let a user
// of the API give a secret or a certificate, but never choose a path.

const (
	accessKeyVariable = "AWS_ACCESS_KEY_ID"
	secretKeyVariable = "AWS_SECRET_ACCESS_KEY" //nolint:gosec // only the name
)

// contentKeys returns the keys for the content of the file that a setting names.
func contentKeys(file *Key) []*Key {
	section, option, _ := strings.Cut(file.Path, ".")
	named := yamlValue{file.Path, file.Kind}
	secret := func(name, doc string, at place) *Key {
		k := secretKey(section+"."+name, doc, at)
		k.Setting, k.File = file.Setting, file.File
		return k
	}
	stored := func(name string) fileContent {
		file.content = secretFile(section + "." + name)
		return fileContent{named, section + "." + name}
	}
	inFile := func(name, doc string) *Key { return secret(name, doc, stored(name)) }
	inKeys := func(name, variable, doc string) *Key { return secret(name, doc, storeKey{stored("keys"), variable}) }
	switch option {
	case "password_file":
		return []*Key{inFile("password", "The password of "+section+".username.")}
	case "client_secret_file":
		return []*Key{inFile("client_secret", "The application's secret at the provider.")}
	case "oauth_refresh_token_file":
		return []*Key{inFile("oauth_refresh_token", "The user's refresh token, as for Gmail.")}
	case "credentials_file":
		return []*Key{
			inKeys("access_key", accessKeyVariable, "The id of the access key at the S3 server."),
			inKeys("secret_key", secretKeyVariable, "The secret of the access key."),
		}
	case "ca_file", "ca_files":
		k := inFile("ca", "The certificate authority of the server, if the system doesn't know it.")
		k.Kind, k.Takes, k.parse = config.KindPEM, "certificates in PEM format", ParseCertificates
		return []*Key{k}
	}
	return nil
}

func secretKey(name, doc string, at place) *Key {
	return &Key{
		Declaration: config.Declaration{Path: name, Doc: doc, Kind: config.KindSecret, Takes: "a secret of one line"},
		IsWritten:   true,
		parse:       parseSecret,
		place:       at,
	}
}

func parseSecret(typed []string) ([]string, error) {
	if len(typed) != 1 || strings.TrimSpace(typed[0]) == "" {
		return nil, errors.New("it is empty")
	}
	return []string{strings.TrimRight(typed[0], "\r\n")}, nil
}

// ParseCertificates keeps only the certificates of a PEM text, so that no private key is stored or shown.
func ParseCertificates(typed []string) ([]string, error) {
	const maxBytes = 512 << 10
	var kept []byte
	for block, rest := pem.Decode([]byte(strings.Join(typed, "\n"))); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "CERTIFICATE" {
			continue
		}
		if _, err := x509.ParseCertificate(block.Bytes); err != nil {
			return nil, fmt.Errorf("a certificate is damaged: %w", err)
		}
		kept = append(kept, pem.EncodeToMemory(block)...)
	}
	if len(kept) == 0 || len(kept) > maxBytes {
		return nil, fmt.Errorf("it has no certificate, or more than %d KiB", maxBytes>>10)
	}
	return []string{strings.TrimSpace(string(kept))}, nil
}

// fileContent is the place of a value in a file that a setting of testudo.yaml names.
type fileContent struct {
	named yamlValue
	name  string // of the file in layout.SecretsDir
}

func (c fileContent) get(d *Draft) (values []string, isSet bool) {
	file := c.named.first(d)
	if d.files[file] == nil {
		return nil, file != ""
	}
	text, _ := textfile.Clean(d.files[file]) // a damaged file is empty
	return []string{strings.TrimSuffix(text, "\n")}, true
}

func (c fileContent) set(d *Draft, values []string) error {
	file := d.PutSecret(c.name, values[0]+"\n")
	if named, _ := c.named.get(d); slices.Equal(named, []string{file}) {
		return nil
	}
	return c.named.set(d, []string{file})
}

func (c fileContent) unset(d *Draft) error {
	d.RemoveSecret(secretFile(c.name))
	return c.named.unset(d)
}

// storeKey is the place of a line VARIABLE=VALUE in the file with a store's keys.
type storeKey struct {
	file     fileContent
	variable string
}

// split returns the key's value, and the file's other lines.
func (k storeKey) split(d *Draft) (values, others []string) {
	content, _ := k.file.get(d)
	for line := range strings.Lines(strings.Join(content, "")) {
		line = strings.TrimSuffix(line, "\n")
		if value, ok := strings.CutPrefix(line, k.variable+"="); ok {
			values = []string{value}
		} else {
			others = append(others, line)
		}
	}
	return values, others
}

func (k storeKey) get(d *Draft) (values []string, isSet bool) {
	if content, isNamed := k.file.get(d); content == nil {
		return nil, isNamed
	}
	values, _ = k.split(d)
	return values, values != nil
}

func (k storeKey) set(d *Draft, values []string) error {
	_, lines := k.split(d)
	lines = append(lines, k.variable+"="+values[0])
	slices.Sort(lines)
	return k.file.set(d, []string{strings.Join(lines, "\n")})
}

func (k storeKey) unset(d *Draft) error {
	_, others := k.split(d)
	if len(others) == 0 {
		return k.file.unset(d)
	}
	return k.file.set(d, []string{strings.Join(others, "\n")})
}

// secretURLs lists the URLs whose path alone lets anybody use the service.
var secretURLs = []string{"heartbeat.url"}

// storeURLInFile lets the key of a URL use the setting url_file beside it.
func storeURLInFile(k, file *Key) {
	isSecret := slices.Contains(secretURLs, k.Path)
	file.content = secretFile(k.Path)
	k.place = urlOrFile{yamlValue{k.Path, k.Kind}, fileContent{yamlValue{file.Path, file.Kind}, k.Path}, isSecret}
	if isSecret {
		k.Kind = config.KindSecret
	}
}

// HasSecret reports whether a URL has a login or a query, where services expect their keys.
func HasSecret(address string) bool {
	u, err := url.Parse(address)
	return err != nil || u.User != nil || u.RawQuery != ""
}

// urlOrFile is the place of a URL that stands in testudo.yaml, or in a file if it holds a secret.
type urlOrFile struct {
	inline   yamlValue
	file     fileContent
	isSecret bool
}

func (u urlOrFile) get(d *Draft) (values []string, isSet bool) {
	if address := u.inline.first(d); address != "" {
		return []string{address}, true
	}
	return u.file.get(d)
}

func (u urlOrFile) set(d *Draft, values []string) error {
	if len(values) == 0 {
		return u.unset(d)
	}
	var used, other place = u.inline, u.file
	if u.isSecret || HasSecret(values[0]) {
		used, other = other, used
	}
	if err := used.set(d, values); err != nil {
		return err
	}
	return other.unset(d)
}

func (u urlOrFile) unset(d *Draft) error {
	if err := u.inline.unset(d); err != nil {
		return err
	}
	return u.file.unset(d)
}

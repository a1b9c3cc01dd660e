package userdb

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"

	"go.yaml.in/yaml/v3"

	"testudo/internal/api/call/rbac"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/openfile"
)

const (
	maxSettingsBytes = 64 << 10
	maxTokenSeconds  = 1<<31 - 1
)

// Settings is the content of security.yaml.
type Settings struct {
	TokenSeconds int       `json:"auth_token_exp_timeout" yaml:"auth_token_exp_timeout"` // lifetime of a token
	Mode         rbac.Mode `json:"rbac_mode" yaml:"rbac_mode"`
}

// DefaultSettings returns the defaults for the settings in security.yaml.
func DefaultSettings() Settings { return Settings{TokenSeconds: 900, Mode: rbac.White} }

func (s Settings) validate() error {
	if s.Mode != rbac.White && s.Mode != rbac.Black {
		return errors.New("rbac_mode must be white or black")
	}
	if s.TokenSeconds < 1 || s.TokenSeconds > maxTokenSeconds {
		return fmt.Errorf("auth_token_exp_timeout must be between 1 and %d seconds", maxTokenSeconds)
	}
	return nil
}

// text returns the content of security.yaml.
func (s Settings) text() []byte {
	return fmt.Appendf(nil, "auth_token_exp_timeout: %d\nrbac_mode: %s\n", s.TokenSeconds, s.Mode)
}

// quotedNumber finds a value such as "900", which the decoder would refuse for an int.
var quotedNumber = lazyregexp.New(`(: +)["']([1-9][0-9]*)["']`)

func parseSettings(text []byte) (Settings, error) {
	s := DefaultSettings()
	decoder := yaml.NewDecoder(bytes.NewReader(quotedNumber.ReplaceAll(text, []byte("$1$2"))))
	decoder.KnownFields(true)
	if err := decoder.Decode(&s); err != nil && !errors.Is(err, io.EOF) {
		return s, errors.New(strings.Join(strings.Fields(err.Error()), " "))
	}
	s.Mode = rbac.Mode(strings.ToLower(string(s.Mode)))
	return s, s.validate()
}

// refreshSettings reads security.yaml, and parses it if it has changed. The file is so
// small that reading it costs little more than checking its modification time, and
// comparing the content can't miss a change.
func (s *Store) refreshSettings() error {
	text, err := readSmallFile(s.path(SettingsFile))
	if err == nil && !bytes.Equal(text, s.settingsText) {
		var settings Settings
		if settings, err = parseSettings(text); err == nil {
			s.settings, s.settingsText = settings, text
		}
	}
	if err != nil {
		return errcode.Wrap(errcode.SecurityConfig, nil, fmt.Errorf("%s: %w", SettingsFile, err))
	}
	return nil
}

// readSmallFile returns the content of a file, or nil if it doesn't exist.
func readSmallFile(path string) ([]byte, error) {
	file, info, err := openfile.Regular(os.OpenFile, path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	defer file.Close()
	if info.Size() > maxSettingsBytes {
		return nil, fmt.Errorf("the file is larger than %d KiB", maxSettingsBytes>>10)
	}
	return io.ReadAll(io.LimitReader(file, maxSettingsBytes))
}

// SetSettings replaces security.yaml durably. It returns errcode.SecurityConfig if the
// settings are invalid.
func (s *Store) SetSettings(ctx context.Context, settings Settings) error {
	if err := settings.validate(); err != nil {
		return errcode.New(errcode.SecurityConfig, err.Error())
	}
	return s.locked(ctx, func(ctx context.Context) error {
		if err := s.makeDir(); err != nil {
			return err
		}
		text := settings.text()
		if err := s.commit(ctx, ledger.Put(ledger.Security, fileKey(SettingsFile), text)); err != nil {
			return err
		}
		if err := s.writeFile(SettingsFile, text, fileMode); err != nil {
			return s.resign(err)
		}
		return nil
	})
}

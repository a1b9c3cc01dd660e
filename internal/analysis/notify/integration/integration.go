// Package integration passes alerts to programs in HOME/integrations or posts them to
// webhooks, as wazuh-integratord does (docs/reference/notifications.md#integrations).
package integration

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
	"testudo/internal/installation/release"
	"testudo/internal/platform/confine"
)

// Options describes the node on which integrations run.
type Options struct {
	Home     confine.Dir
	UID, GID int         // owner of the directory of positions; -1 keeps the process's user
	Debug    func() bool // reports whether programs should get the argument "debug"

	Release *release.Current // decides the programs' arguments; nil means 4.7.5
}

// integration is one <integration> section.
type integration struct {
	*config.Integration
	o       Options
	home    string // made absolute, because paths below it are passed to programs
	secrets []string
	client  *http.Client
}

// Destination returns the destination for an <integration> section.
func Destination(c *config.Integration, o Options) (forward.Destination, error) {
	conditions := c.AlertFilter
	conditions.Group = "" // an integration's <group> is a list of names, not a pattern; it is checked below
	filter, err := forward.NewFilter(conditions)
	if err != nil {
		return forward.Destination{}, fmt.Errorf("integration %s: %w", c.Name, err)
	}
	groups := strings.FieldsFunc(c.Group, func(c rune) bool { return c == ',' || c == ' ' })
	isListed := func(group string) bool { return slices.Contains(groups, group) }
	i := &integration{Integration: c, o: o, secrets: secretsOf(c), client: newClient()}
	if i.home, err = filepath.Abs(o.Home.Name()); err != nil {
		return forward.Destination{}, fmt.Errorf("integration %s: %w", c.Name, err)
	}
	return forward.Destination{
		Name: "integration " + c.Name, Source: forward.JSON, Retries: c.Retries,
		Settings: fmt.Sprintf("%q %q %q %v", c.HookURL.Reveal(), c.APIKey.Reveal(), c.Options.Reveal(), c.AlertFilter),
		Send:     i.send, Close: i.client.CloseIdleConnections, WantsRule: filter.MatchRule,
		Wants: func(a *forward.Alert) bool {
			return filter.Match(a, a.Location) && (len(groups) == 0 || slices.ContainsFunc(a.Groups, isListed))
		},
	}, nil
}

// Check returns an error if an integration can't currently deliver alerts from the
// installation in home, for instance because its program is missing. It sends nothing.
func Check(c *config.Integration, home string) error {
	_, err := (&integration{Integration: c, home: home}).findProgram()
	return err
}

// send delivers an alert to the integration's program or webhook. It looks the program up
// each time, so that an operator can install or repair it without a restart.
func (i *integration) send(ctx context.Context, alerts []*forward.Alert) error {
	switch command, err := i.findProgram(); {
	case err != nil:
		return forward.Unavailable(err, 0)
	case command == nil:
		return i.post(ctx, alerts[0])
	default:
		return i.run(ctx, command, alerts[0])
	}
}

// needProgram lists the integrations that can't use the built-in webhook, because their
// services don't accept a raw alert.
var needProgram = []string{"maltiverse", "pagerduty", "virustotal"}

// findProgram returns the command line that starts the program, without the arguments
// for an alert. It returns nil if the integration is a built-in webhook.
func (i *integration) findProgram() ([]string, error) {
	path := filepath.Join(i.home, "integrations", i.Name)
	info, err := os.Stat(path)
	switch isMissing := errors.Is(err, fs.ErrNotExist); {
	case isMissing && (i.HookURL == "" || slices.Contains(needProgram, i.Name)):
		return nil, fmt.Errorf("there is no program %s; install it", path)
	case isMissing:
		return nil, i.checkWebhook()
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular() || info.Mode()&0o111 == 0:
		return nil, fmt.Errorf("%s is not an executable file; run chmod 750 on it", path)
	case info.Mode()&0o002 != 0:
		return nil, fmt.Errorf("everyone may change %s; run chmod 750 on it", path)
	case i.Secrets != "" || i.APIKey == "" && i.HookURL == "":
		return []string{path}, nil
	}
	return hidingCommand(path, i.home)
}

// minSecret is the minimum length at which a string in <options> counts as a secret.
const minSecret = 8

// secretsOf returns the strings to redact from error messages. Programs often print only a
// part of a URL or a single option, so the parts are listed too.
func secretsOf(c *config.Integration) []string {
	secrets := []string{c.HookURL.Reveal(), c.APIKey.Reveal(), c.Options.Reveal()}
	if u, err := url.Parse(c.HookURL.Reveal()); err == nil {
		password, _ := u.User.Password()
		secrets = append(secrets, password, u.RawQuery)
		if len(u.Path) > len("/") {
			secrets = append(secrets, u.EscapedPath(), u.Path)
		}
	}
	options := json.NewDecoder(strings.NewReader(c.Options.Reveal()))
	for token, err := options.Token(); err == nil; token, err = options.Token() {
		if text, _ := token.(string); len(text) >= minSecret {
			secrets = append(secrets, text)
		}
	}
	slices.SortFunc(secrets, func(a, b string) int { return len(b) - len(a) }) // longest first, because one secret may contain another
	return secrets
}

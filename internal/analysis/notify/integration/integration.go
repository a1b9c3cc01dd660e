// Package integration passes alerts to programs in HOME/integrations or posts them to
// webhooks, as wazuh-integratord does (docs/reference/notifications.md#integrations).
package integration

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/confine"
)

// Options describes the node on which integrations run.
type Options struct {
	Home  confine.Dir
	Debug func() bool // reports whether programs should get the argument "debug"

	Release *wazuhversion.Current // decides the programs' arguments; nil means 4.7.5

	forward.Links

	// HidesAnswers keeps the texts of servers out of errors, for callers who may not read them.
	HidesAnswers bool

	Advise event.Adviser // may be nil
}

// integration is one <integration> section.
type integration struct {
	*config.Integration
	o    Options
	home string // made absolute, because paths below it are passed to programs

	hadProgram bool              // the program has existed since the node started
	webhook    *webhook          // nil until an alert needs it
	answer     string            // the webhook's latest status
	unacked    []*unackedRequest // only for Splunk
}

// NameOf returns the name of an integration's destination.
func NameOf(c *config.Integration) string { return "integration " + c.Name }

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
	i := &integration{Integration: c, o: o}
	if i.home, err = filepath.Abs(o.Home.Name()); err != nil {
		return forward.Destination{}, fmt.Errorf("integration %s: %w", c.Name, err)
	}
	_, err = os.Lstat(i.programPath())
	i.hadProgram = err == nil
	d := forward.Destination{
		Name: NameOf(c), Source: forward.JSON, Retries: c.Retries, Config: []any{c, o.PageURL}, Files: c.Files(),
		Settings: fmt.Sprintf("%q %q %q %s", c.HookURL.Reveal(), c.APIKey.Reveal(), c.Options.Reveal(), c.Key()) + c.HookURLFile + c.APIKeyFile,
		Send:     i.send, Close: i.close, Answer: func() string { return i.answer },
		Mode: i.mode, SendBatch: i.sendBatch, PollAcks: i.pollAcks,
		AgentGroups: c.AgentGroups, FoldsNoise: c.FoldsNoise, RunsProgram: i.runsProgram,
		WantsRule: func(id, level int, mail bool) bool { return filter.MatchRule(id, level, mail) && !i.skips(id) },
		Wants: func(a *forward.Alert) bool {
			return filter.Match(a, a.Location) && (len(groups) == 0 || slices.ContainsFunc(a.Groups, isListed))
		},
	}
	if i.webhookType() == config.TypePagerDuty {
		d.Resolves = i.resolves
	}
	return d, nil
}

// resolves implements forward.Destination.Resolves. A template or a program decides itself what an alert does.
func (i *integration) resolves() bool {
	hasTemplate := i.Webhook != nil && (i.Webhook.BodyLine > 0 || i.Webhook.BodyFile != "")
	command, err := i.findProgram()
	return !hasTemplate && command == nil && err == nil
}

// masksSecrets reports whether the integration is a chat or a pager. A program or a section without a type
// counts if its name has such a type as a word, as in custom-teams.
func (i *integration) masksSecrets() bool {
	isChatOrPager := func(kind string) bool { return config.IsChat(kind) || kind == config.TypePagerDuty }
	if i.Type != "" && i.Type != config.TypeProgram {
		return isChatOrPager(i.Type)
	}
	words := strings.FieldsFunc(strings.ToLower(i.Name), func(c rune) bool { return !unicode.IsLetter(c) })
	return slices.ContainsFunc(words, isChatOrPager)
}

// send delivers an alert to the integration's program or webhook. It looks the program up
// each time, so that an operator can install or repair it without a restart.
func (i *integration) send(ctx context.Context, alerts []*forward.Alert) error {
	a := alerts[0]
	if i.masksSecrets() {
		a = a.Masked()
	}
	switch command, err := i.findProgram(); {
	case err != nil:
		return forward.Unavailable(err, 0)
	case command == nil:
		return i.post(ctx, a)
	default:
		i.answer = "exit status 0" // read only after a success
		return i.run(ctx, command, a)
	}
}

// runsProgram implements forward.Destination.RunsProgram.
func (i *integration) runsProgram() bool {
	command, _ := i.findProgram() // after an error, Send runs nothing either
	return command != nil
}

// mode implements forward.Destination.Mode.
func (i *integration) mode() forward.Mode {
	mode := services[i.webhookType()].mode
	if mode == forward.InOrder {
		return mode
	}
	if command, err := i.findProgram(); command != nil || err != nil {
		return forward.InOrder
	}
	if i.open() != nil { // the delivery reports it
		return mode
	}
	hidesCount := mode == forward.Folded && !i.webhook.showsCount()
	mayMergeLines := mode == forward.Batched && strings.Contains(i.webhook.url.Path, collectorPath+"/raw")
	if hidesCount || mayMergeLines {
		return forward.InOrder
	}
	return mode
}

// open sets i.webhook.
func (i *integration) open() (err error) {
	if i.webhook != nil {
		return nil
	}
	if i.webhook, err = newWebhook(i.Integration, i.webhookType()); err != nil {
		return forward.Unavailable(err, 0)
	}
	// The API writes these files, and its users can read a destination's errors.
	isFromAPI := filepath.Base(filepath.Dir(i.HookURLFile)) == "secrets"
	i.webhook.hidesAnswers = i.o.HidesAnswers || isFromAPI
	return nil
}

// post sends an alert to the webhook.
func (i *integration) post(ctx context.Context, a *forward.Alert) error {
	if i.webhookType() == config.TypeSplunk {
		_, err := i.sendBatch(ctx, []*forward.Alert{a})
		return err
	}
	body, err := i.encode(a)
	if err != nil {
		return err
	}
	_, err = i.request(ctx, i.webhook.url, body)
	return err
}

// encode opens the webhook, and returns its body for an alert.
func (i *integration) encode(a *forward.Alert) ([]byte, error) {
	if err := i.open(); err != nil {
		return nil, err
	}
	a.LookUpAdvice(i.o.Advise)
	body, err := i.webhook.payload(newMessage(a, i.o.Links))
	if err != nil {
		return nil, forward.Rejected(fmt.Errorf("encode the alert: %w", err))
	}
	return body, nil
}

// request posts a body with the open webhook. A failure closes the webhook, so that the files of
// the settings are read again, and an operator can replace a key or a certificate without a restart.
func (i *integration) request(ctx context.Context, target *url.URL, body []byte) (*reply, error) {
	ctx, cancel := context.WithTimeout(ctx, i.Timeout)
	defer cancel()
	r, err := i.webhook.post(ctx, target, body)
	i.answer = r.status
	if err != nil {
		i.close()
	}
	return r, err
}

func (i *integration) close() {
	if i.webhook != nil {
		i.webhook.transport.CloseIdleConnections()
		i.webhook = nil
	}
}

// skips reports whether the built-in Shuffle integration leaves out a rule. A rule that the
// section names is never left out.
func (i *integration) skips(rule int) bool {
	if i.webhookType() != config.TypeShuffle || !slices.Contains(shuffleSkips, rule) || slices.Contains(i.RuleIDs, rule) {
		return false
	}
	command, err := i.findProgram()
	return command == nil && err == nil
}

// Package mail sends alerts by SMTP or through a sendmail program, by default with the subjects
// and bodies of Wazuh's wazuh-maild (docs/reference/notifications.md#mail).
//
// A mail counts as refused if it exceeds the server's SIZE, or if the server answers its text with
// 5xx. So it does after ten minutes in which the server answers the text with 4xx or hangs up on
// it. Package forward then sends it in halves, and finishes them even beyond the hourly limit. A
// single alert is too large, and is shortened, if it exceeds SIZE or the reply is 552, 5.2.3 or
// 5.3.4.
//
// An OAuth access token is renewed five minutes before it expires, and after a failed login.
package mail

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
	"testudo/internal/platform/lazyregexp"
)

const (
	groupDelay = 5 * time.Second // how long to collect alerts so that they go out in one mail

	// The exit statuses with which sendmail programs refuse a mail's text.
	exitDataError   = 65
	exitUnavailable = 69
)

// saysTooLarge matches the complaint of a sendmail program. Postfix's exits as if the error
// were temporary.
var saysTooLarge = lazyregexp.New(`(?i)too (big|large)`)

// recipient is an address that gets alerts in one format.
type recipient struct {
	address string
	format  config.MailFormat
}

// Options describes the node that sends the mails.
type Options struct {
	Dir    string        // the working directory of a sendmail program
	Advise event.Adviser // may be nil
	Links  forward.Links
}

// Destinations returns one destination for each address and format, so that an address
// which the server refuses doesn't hold up the others.
func Destinations(c *config.Mail, o Options) ([]forward.Destination, error) {
	var order []recipient
	filters := map[recipient][]forward.Filter{}
	groups := map[string][]string{} // by address
	isTestudoStyle := map[recipient]bool{}
	for _, rule := range append([]config.MailRule{{To: c.To}}, c.Rules...) {
		filter, err := forward.NewFilter(rule.AlertFilter)
		if err != nil {
			return nil, fmt.Errorf("mail to %s: %w", rule.To[0], err)
		}
		for _, address := range rule.To {
			r := recipient{address, rule.Format}
			if filters[r] == nil {
				order = append(order, r)
			}
			filters[r] = append(filters[r], filter)
			groups[address] = append(groups[address], rule.AgentGroups...)
			isTestudoStyle[r] = isTestudoStyle[r] || rule.IsTestudoStyle
		}
	}
	destinations := make([]forward.Destination, len(order))
	for i, r := range order {
		// An address gets an alert only once, in the most urgent full format that matches.
		var moreUrgent []forward.Filter
		for format := r.format + 1; format <= config.MailNoGroup; format++ {
			moreUrgent = append(moreUrgent, filters[recipient{r.address, format}]...)
		}
		d := newDestination(c, r, style{isTestudo: isTestudoStyle[r], links: o.Links}, o)
		d.AgentGroups = groups[r.address]
		d.Wants = func(a *forward.Alert) bool { return matchesAny(filters[r], a) && !matchesAny(moreUrgent, a) }
		destinations[i] = d
	}
	return destinations, nil
}

// NameOf returns the name of the destination for an address and a format.
func NameOf(address string, format config.MailFormat) string {
	if format == config.MailFull {
		return "mail " + address
	}
	return "mail " + address + " " + format.String()
}

func matchesAny(filters []forward.Filter, a *forward.Alert) bool {
	return slices.ContainsFunc(filters, func(f forward.Filter) bool { return f.Match(a, a.Origin) || f.Match(a, a.ShownOrigin()) })
}

func newDestination(c *config.Mail, r recipient, s style, o Options) forward.Destination {
	var answer string
	var tokens tokenCache
	d := forward.Destination{
		Name: NameOf(r.address, r.format), Source: forward.JSON, PerHour: c.MaxPerHour, Splits: true, UrgentFirst: true,
		Config: []any{c, o.Links}, RunsProgram: c.IsProgram,
		WantsRule: func(_, _ int, mail bool) bool { return mail },
		Group:     c.Grouping && r.format <= config.MailNoDelay,
		Send: func(ctx context.Context, alerts []*forward.Alert) (err error) {
			masked := make([]*forward.Alert, len(alerts))
			for i, a := range alerts {
				a.LookUpAdvice(o.Advise)
				masked[i] = a.Masked()
			}
			m := compose(c, r, s, masked, time.Now())
			for i, a := range alerts {
				a.CutTo = masked[i].CutTo
			}
			if answer, err = deliver(ctx, o.Dir, m, &tokens); err == nil && m.cutTo > 0 {
				alerts[len(alerts)-1].CutTo = m.cutTo // all earlier ones are withheld
			}
			return err
		},
		Answer: func() string { return answer },
	}
	if c.FromText {
		d.Source = forward.Text
	}
	if r.format == config.MailFull && c.Grouping {
		d.Delay = groupDelay
	}
	if r.format == config.MailSMS {
		d.PerHour = 0
	}
	return d
}

// Send sends one mail with the given subject and body, which it shortens if the server
// demands that. dir is the working directory for sendmail, if that is used. The error is
// marked as forward.Rejected if the server refuses the text.
func Send(ctx context.Context, c *config.Mail, dir, to, subject, body string) error {
	m := newMessage(c, recipient{address: to}, subject, body, "", time.Now())
	_, err := deliver(ctx, dir, m, new(tokenCache))
	return err
}

// deliver sends m and returns the server's answer. If m proves too large and can't be
// split, deliver halves it until it is accepted.
func deliver(ctx context.Context, dir string, m *message, tokens *tokenCache) (answer string, err error) {
	for {
		if m.settings.IsProgram() {
			answer, err = "exit status 0", sendmail(ctx, m.settings.Server, dir, m.encode())
		} else {
			answer, err = sendSMTP(ctx, m.settings, m, tokens)
		}
		if err == nil {
			return answer, nil
		}
		if _, isLarge := errors.AsType[sizeError](err); !isLarge || !m.fit(len(m.encode())/2) {
			return "", err
		}
	}
}

// sendmail writes a message to the standard input of a command.
func sendmail(ctx context.Context, command, dir, message string) error {
	// Without the flag -i, sendmail treats a line with a single dot as the end of the mail.
	// Replace twice, because consecutive matches overlap.
	for range 2 {
		message = strings.ReplaceAll(message, "\n.\r\n", "\n .\r\n")
	}
	args := strings.Fields(command)
	err := forward.Program{Args: args, Dir: dir, Input: []byte(message), Timeout: textTime}.Run(ctx)
	if err == nil {
		return nil
	}
	err = fmt.Errorf("%s: %w", args[0], err)
	exit, hasExited := errors.AsType[*exec.ExitError](err)
	if hasExited && (exit.ExitCode() == exitDataError || exit.ExitCode() == exitUnavailable || saysTooLarge.MatchString(err.Error())) {
		return forward.Rejected(sizeError{err}) // a status doesn't say whether the size is the reason
	}
	return forward.Unavailable(err, 0)
}

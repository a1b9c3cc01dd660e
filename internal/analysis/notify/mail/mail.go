// Package mail sends alerts by SMTP or through a sendmail program, with the subjects
// and bodies of Wazuh's wazuh-maild (docs/reference/notifications.md#mail).
package mail

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
)

const (
	groupDelay = 5 * time.Second // how long to collect alerts so that they go out in one mail
	sendTime   = 2 * time.Minute // timeout for sending one mail
	exitBadMsg = 65              // sendmail's exit status for a malformed message
)

// recipient is an address that gets alerts in one format.
type recipient struct {
	address string
	format  config.MailFormat
}

// Destinations returns one destination for each address and format, so that an address
// which the server refuses doesn't hold up the others. dir is the working directory of
// a sendmail program.
func Destinations(c *config.Mail, dir string) ([]forward.Destination, error) {
	var order []recipient
	filters := map[recipient][]forward.Filter{}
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
		}
	}
	destinations := make([]forward.Destination, len(order))
	for i, r := range order {
		// An address gets an alert only once, in the most urgent full format that matches.
		var moreUrgent []forward.Filter
		for format := r.format + 1; format <= config.MailNoGroup; format++ {
			moreUrgent = append(moreUrgent, filters[recipient{r.address, format}]...)
		}
		d := newDestination(c, r, dir)
		d.Wants = func(a *forward.Alert) bool { return matchesAny(filters[r], a) && !matchesAny(moreUrgent, a) }
		destinations[i] = d
	}
	return destinations, nil
}

func matchesAny(filters []forward.Filter, a *forward.Alert) bool {
	return slices.ContainsFunc(filters, func(f forward.Filter) bool { return f.Match(a, a.Origin) })
}

func newDestination(c *config.Mail, r recipient, dir string) forward.Destination {
	d := forward.Destination{
		Name: "mail " + r.address, Source: forward.JSON, PerHour: c.MaxPerHour,
		WantsRule: func(_, _ int, mail bool) bool { return mail },
		Group:     c.Grouping && r.format <= config.MailNoDelay,
		Send: func(ctx context.Context, alerts []*forward.Alert) error {
			return deliver(ctx, c, dir, r.address, compose(c, r, alerts, time.Now()))
		},
	}
	if c.FromText {
		d.Source = forward.Text
	}
	if r.format != config.MailFull {
		d.Name += " " + r.format.String()
	} else if c.Grouping {
		d.Delay = groupDelay
	}
	if r.format == config.MailSMS {
		d.PerHour = 0
	}
	return d
}

// Send sends one mail with the given subject and body. dir is the working directory for
// sendmail, if that is used.
func Send(ctx context.Context, c *config.Mail, dir, to, subject, body string) error {
	return deliver(ctx, c, dir, to, encode(c, recipient{address: to}, cut(subject, maxSubject), body, []byte(to+body), time.Now()))
}

func deliver(ctx context.Context, c *config.Mail, dir, to, message string) error {
	if strings.HasPrefix(c.Server, "/") {
		return sendmail(ctx, c.Server, dir, message)
	}
	return sendSMTP(ctx, c, to, message)
}

// sendmail writes a message to the standard input of a command.
func sendmail(ctx context.Context, command, dir, message string) error {
	// Without the flag -i, sendmail treats a line with a single dot as the end of the mail.
	// Replace twice, because consecutive matches overlap.
	for range 2 {
		message = strings.ReplaceAll(message, "\n.\r\n", "\n .\r\n")
	}
	args := strings.Fields(command)
	err := forward.Program{Args: args, Dir: dir, Input: []byte(message), Timeout: sendTime}.Run(ctx)
	if err == nil {
		return nil
	}
	err = fmt.Errorf("%s: %w", args[0], err)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == exitBadMsg {
		return forward.Rejected(err)
	}
	return forward.Unavailable(err, 0)
}

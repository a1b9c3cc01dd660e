package destinationcmd

import (
	"fmt"
	"io"
	"net/url"

	"testudo/internal/api/functions/destinationapi"
	"testudo/internal/cli/command"
	"testudo/internal/installation/config"
	"testudo/internal/ops/destinationadmin"
)

const standardInput = "-"

// addCmd has a subcommand for each type, so that the help of each lists only its own flags.
type addCmd struct {
	Slack     slackCmd     `cmd:"" help:"Post to Slack, with the URL of an incoming webhook."`
	Teams     teamsCmd     `cmd:"" help:"Post to Teams, with the URL of a workflow."`
	Discord   discordCmd   `cmd:"" help:"Post to Discord, with the URL of a webhook."`
	PagerDuty pagerDutyCmd `cmd:"" name:"pagerduty" help:"Page through PagerDuty, with a key of its Events API v2."`
	Mail      mailCmd      `cmd:"" help:"Send mails to an address."`
	Webhook   webhookCmd   `cmd:"" help:"Post each alert as JSON to a URL."`
	Syslog    syslogCmd    `cmd:"" help:"Send each alert to a syslog server."`
}

// addFlags are the flags of all types.
type addFlags struct {
	command.ClusterFlags
	filterFlags
}

// filterFlags select a destination's alerts.
type filterFlags struct {
	Level  *int     `placeholder:"LEVEL" help:"Send the alerts from this level on. Default for a new destination: 10; for pagerduty 12; for syslog all."`
	Groups []string `placeholder:"GROUP" help:"Send only the alerts of agents in these groups, and none of devices, senders or the cluster."`
}

// fill copies the flags to o.
func (f *filterFlags) fill(o *destinationapi.Options) error {
	if f.Level != nil {
		o.Level = *f.Level
	}
	if f.Level != nil && o.Level < 1 {
		return command.UsageError{Text: "--level must be from 1 to 16"}
	}
	if f.Groups != nil && len(f.Groups) == 0 { // as from an unset variable of a script
		return command.UsageError{Text: "--groups is empty; name a group, or leave the flag out"}
	}
	o.Groups = f.Groups
	return nil
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*addFlags) Help() string {
	return "A secret is never an argument, because other users could see it: name a file, or type it or pipe it in. " +
		"Adding what is there already succeeds. The exit code is 3 if the change is saved, but a node can't apply it."
}

// secret is a value of a Spec that comes from a file, standard input or a prompt.
type secret struct {
	what, flag string
	file       string
	isNeeded   bool
	value      *string
}

// readSecrets fills the values. A needed one without a file comes from standard input.
func readSecrets(e *command.Env, f *command.ClusterFlags, secrets ...secret) error {
	isInputTaken := f.PasswordFile == standardInput || f.TokenFile == standardInput
	for _, s := range secrets {
		if s.file == "" && !s.isNeeded {
			continue
		}
		isInput := s.file == "" || s.file == standardInput
		if isInput && command.IsInteractive() {
			typed, err := e.AskSecret("The " + s.what + " (not shown): ")
			if err != nil {
				return err
			}
			*s.value = typed
			continue
		}
		if isInput && isInputTaken {
			return command.UsageError{Text: fmt.Sprintf("standard input can give only one secret; name a file with the %s in %s", s.what, s.flag)}
		}
		if isInput {
			isInputTaken = true
			s.file = standardInput
		}
		read, err := command.ReadSecret(s.file, s.what)
		if err != nil {
			return fmt.Errorf("%s: %w", s.flag, err)
		}
		*s.value = read.Reveal()
	}
	return nil
}

// add completes spec from the flags, and adds it.
func (f *addFlags) add(e *command.Env, spec *destinationapi.Spec, secrets ...secret) error {
	if err := f.fill(&spec.Options); err != nil {
		return err
	}
	if err := readSecrets(e, &f.ClusterFlags, secrets...); err != nil {
		return err
	}
	node, err := f.Target(e, f.HomeFlag)
	if err != nil {
		return err
	}
	done, err := destinationadmin.Add(e.Ctx, node, *spec)
	if err != nil {
		return err
	}
	lines := done.AddedLines()
	if done.Changed {
		lines = append(lines, fmt.Sprintf("Try it with 'testudo destinations test %s'.", done.Name))
	}
	return showChange(e, f.JSON, done, lines)
}

// trustFlag names the certificate authority of a destination's server.
type trustFlag struct {
	ServerCA string `name:"server-ca" placeholder:"FILE" help:"Trust the certificates in this PEM file for the destination's server."`
}

func (f *trustFlag) readCA(e *command.Env) (string, error) {
	const maxBytes = 512 << 10
	if f.ServerCA == "" {
		return "", nil
	}
	in, err := command.OpenInput(e, f.ServerCA)
	if err != nil {
		return "", fmt.Errorf("--server-ca: %w", err)
	}
	defer in.Close()
	text, err := io.ReadAll(io.LimitReader(in, maxBytes+1))
	if err != nil {
		return "", fmt.Errorf("--server-ca: %w", err)
	}
	if len(text) == 0 || len(text) > maxBytes {
		return "", fmt.Errorf("--server-ca: %s is empty, or has more than %d KiB", command.InputName(f.ServerCA), maxBytes>>10)
	}
	return string(text), nil
}

// hookFlags are the flags of the types that post to a URL.
type hookFlags struct {
	addFlags
	trustFlag
	Name    string `placeholder:"NAME" help:"The destination's name. Default: its type."`
	URLFile string `name:"url-file" placeholder:"FILE" help:"Read the destination's URL from this file; - is standard input."`
}

// addHook adds an integration. keyFile may be "".
func (f *hookFlags) addHook(e *command.Env, spec *destinationapi.Spec, keyFile string) (err error) {
	needsKey := spec.Type == config.TypePagerDuty
	if !needsKey {
		if err := checkNodeURL(f.URL, f.URLFile); err != nil {
			return err
		}
	}
	spec.Name = f.Name
	if spec.CA, err = f.readCA(e); err != nil {
		return err
	}
	return f.add(e, spec,
		secret{"URL of the webhook", "--url-file", f.URLFile, !needsKey, &spec.URL},
		secret{"key", "--key-file", keyFile, needsKey, &spec.Key},
	)
}

// checkNodeURL refuses a --url that seems to be the destination's, because the login would go to its server.
func checkNodeURL(address, urlFile string) error {
	u, err := url.Parse(address)
	hasPath := err == nil && (len(u.Path) > len("/") || u.RawQuery != "")
	if hasPath && urlFile == "" {
		return command.UsageError{Text: "--url is the address of a node's API; give the destination's URL with --url-file, where - lets you type it"}
	}
	return nil
}

type chatFlags struct {
	hookFlags
	Noise string `default:"fold" enum:"fold,send" help:"fold puts scans and failed logins from the internet into one message an hour; send posts each."`
}

func (f *chatFlags) addChat(e *command.Env, kind string) error {
	return f.addHook(e, &destinationapi.Spec{Type: kind, Noise: f.Noise}, "")
}

type (
	slackCmd   struct{ chatFlags }
	teamsCmd   struct{ chatFlags }
	discordCmd struct{ chatFlags }
)

// Run adds the destination.
func (c *slackCmd) Run(e *command.Env) error { return c.addChat(e, config.TypeSlack) }

// Run adds the destination.
func (c *teamsCmd) Run(e *command.Env) error { return c.addChat(e, config.TypeTeams) }

// Run adds the destination.
func (c *discordCmd) Run(e *command.Env) error { return c.addChat(e, config.TypeDiscord) }

type pagerDutyCmd struct {
	hookFlags
	KeyFile string `placeholder:"FILE" help:"Read the integration key from this file; - is standard input."`
}

// Run adds the destination.
func (c *pagerDutyCmd) Run(e *command.Env) error {
	return c.addHook(e, &destinationapi.Spec{Type: config.TypePagerDuty}, c.KeyFile)
}

type webhookCmd struct {
	hookFlags
	KeyFile string `placeholder:"FILE" help:"Read a bearer token from this file; - is standard input."`
}

// Run adds the destination.
func (c *webhookCmd) Run(e *command.Env) error {
	return c.addHook(e, &destinationapi.Spec{Type: config.TypeWebhook}, c.KeyFile)
}

type mailCmd struct {
	addFlags
	To                string `required:"" placeholder:"ADDRESS" help:"The recipient."`
	Server            string `placeholder:"HOST:PORT" help:"The mail server. All recipients share it, the sender and the login, so only the first needs them."`
	From              string `placeholder:"ADDRESS" help:"The sender."`
	Login             string `placeholder:"NAME" help:"Log in to the mail server as this user."`
	LoginPasswordFile string `placeholder:"FILE" help:"Read that user's password from this file; - is standard input."`
}

// Run adds the destination.
func (c *mailCmd) Run(e *command.Env) error {
	spec := &destinationapi.Spec{Type: destinationapi.TypeMail, To: c.To, Server: c.Server, From: c.From, Username: c.Login}
	return c.add(e, spec, secret{"password at the mail server", "--login-password-file", c.LoginPasswordFile, c.Login != "", &spec.Password})
}

type syslogCmd struct {
	addFlags
	trustFlag
	Server   string `required:"" placeholder:"HOST[:PORT]" help:"The syslog server. The default port is 514, or 6514 with tls."`
	Protocol string `default:"udp" enum:"udp,tcp,tls" help:"udp, tcp or tls."`
	Format   string `default:"default" enum:"default,json,cef,splunk" help:"default, json, cef or splunk."`
}

// Run adds the destination.
func (c *syslogCmd) Run(e *command.Env) (err error) {
	spec := &destinationapi.Spec{Type: destinationapi.TypeSyslog, Server: c.Server, Protocol: c.Protocol, Format: c.Format}
	if spec.CA, err = c.readCA(e); err != nil {
		return err
	}
	return c.add(e, spec)
}

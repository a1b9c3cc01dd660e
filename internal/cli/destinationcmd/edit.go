package destinationcmd

import (
	"fmt"

	"testudo/internal/api/functions/destinationapi"
	"testudo/internal/cli/command"
	"testudo/internal/ops/destinationadmin"
)

type editCmd struct {
	nameFlags
	filterFlags
	trustFlag
	URLFile string `name:"url-file" placeholder:"FILE" help:"Read the new URL from this file; - is standard input, or a prompt."`
	KeyFile string `placeholder:"FILE" help:"Read the new key or bearer token from this file; - is standard input, or a prompt."`
	Noise   string `placeholder:"fold|send" help:"For a chat: fold puts scans and failed logins from the internet into one message an hour."`

	To                string `placeholder:"ADDRESS" help:"For mail: the new recipient."`
	Server            string `placeholder:"HOST:PORT" help:"The syslog server, or the mail server of all recipients."`
	From              string `placeholder:"ADDRESS" help:"The sender of all mails."`
	Login             string `placeholder:"NAME" help:"Log in to the mail server as this user."`
	LoginPasswordFile string `placeholder:"FILE" help:"Read that user's password from this file; - is standard input, or a prompt."`

	Protocol string `placeholder:"PROTOCOL" help:"For syslog: udp, tcp or tls."`
	Format   string `placeholder:"FORMAT" help:"For syslog: default, json, cef or splunk."`

	Unset []string `placeholder:"SETTING" help:"Remove these settings: groups, key, ca, or username for the mail login."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*editCmd) Help() string {
	return "Settings that you leave out stay as they are. A stored key is never sent to another URL, so give it again with a new URL. " +
		"The exit code is 3 if the change is saved, but a node can't apply it."
}

// Run changes the destination.
func (c *editCmd) Run(e *command.Env) (err error) {
	if err := checkNodeURL(c.URL, c.URLFile); err != nil {
		return err
	}
	u := destinationapi.Update{
		Name: c.name(), Unset: c.Unset,
		Noise: c.Noise, To: c.To, Server: c.Server, From: c.From, Username: c.Login, Protocol: c.Protocol, Format: c.Format,
	}
	if err := c.fill(&u.Options); err != nil {
		return err
	}
	if u.CA, err = c.readCA(e); err != nil {
		return err
	}
	err = readSecrets(e, &c.ClusterFlags,
		secret{"URL of the webhook", "--url-file", c.URLFile, false, &u.URL},
		secret{"key", "--key-file", c.KeyFile, false, &u.Key},
		secret{"password at the mail server", "--login-password-file", c.LoginPasswordFile, c.Login != "", &u.Password},
	)
	if err != nil {
		return err
	}
	node, err := c.Target(e, c.HomeFlag)
	if err != nil {
		return err
	}
	done, err := destinationadmin.Edit(e.Ctx, node, u)
	if err != nil {
		return err
	}
	lines := done.EditedLines()
	if done.Changed {
		lines = append(lines, fmt.Sprintf("Try it with 'testudo destinations test %s'.", done.Name))
	}
	return showChange(e, c.JSON, done, lines)
}

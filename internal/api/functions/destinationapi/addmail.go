package destinationapi

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/analysis/notify/mail"
	"testudo/internal/installation/confedit"
	"testudo/internal/installation/config"
	"testudo/internal/installation/ossecxml"
	"testudo/internal/platform/lazyregexp"
)

const mailSection = "email_alerts"

// plainAddress is stricter than ossec.conf, because a sendmail program may read |, / or - as a command,
// a file or a flag.
var plainAddress = lazyregexp.New(`^\w[\w.+'=-]{0,63}@[A-Za-z0-9][A-Za-z0-9.-]{0,188}$`)

// loginKeys are the settings that belong to one mail server.
var loginKeys = []string{
	"mail.username", "mail.password", "mail.oauth_token_url", "mail.oauth_client_id", "mail.oauth_scope", "mail.oauth_refresh_token",
}

// addMail writes an <email_alerts>, and the server, the sender and the login that all mails share.
func addMail(d *confedit.Draft, s Spec, defaultLevel int) (name string, _ error) {
	if err := s.checkAddresses(); err != nil {
		return "", err
	}
	d.Touch(mailSection)
	if err := setServer(d, &s.Options); err != nil {
		return "", err
	}
	marked := mailLevel(d)
	s.Level = cmp.Or(s.Level, max(defaultLevel, min(marked, maxLevel)))
	if present := withID(d.Config(), mail.NameOf(s.To, config.MailFull)); present != nil {
		return s.To, checkSame(present, &s, "")
	}
	if err := turnMailOn(d); err != nil {
		return "", err
	}
	if s.Level < marked {
		if err := lowerMailLevel(d, marked, s.Level); err != nil {
			return "", err
		}
	}
	style := []ossecxml.Attr{{Name: config.StyleAttribute, Value: config.StyleTestudo}}
	options := append([]confedit.Option{{Name: "email_to", Value: s.To}}, s.filterOptions()...)
	return s.To, d.AddSectionWith(mailSection, style, options...)
}

func (o *Options) checkAddresses() error {
	for _, f := range []specField{{"to", o.To}, {"from", o.From}} {
		if f.value != "" && !plainAddress.MatchString(f.value) {
			return fieldError(f.name, "must be one address such as ops@example.com, not %.64q", f.value)
		}
	}
	return nil
}

// valuesOf returns what the files set a key to, without Wazuh's placeholders.
func valuesOf(d *confedit.Draft, name string) []string {
	key, err := d.Key(name)
	if err != nil {
		panic(err) // the names are constants
	}
	values, _ := d.Get(key)
	return slices.DeleteFunc(slices.Clone(values), func(value string) bool { return strings.HasSuffix(value, config.MailPlaceholder) })
}

func valueOf(d *confedit.Draft, name string) string { return strings.Join(valuesOf(d, name), "") }

func isMailOn(d *confedit.Draft) bool { return valueOf(d, "mail.enabled") == "true" }

// mailLevel returns the level from which alerts are marked for mail.
func mailLevel(d *confedit.Draft) int {
	if level, err := strconv.Atoi(valueOf(d, "mail.level")); err == nil {
		return level
	}
	return d.Config().Analysis.EmailAlertLevel
}

// recipients returns the addresses that get alerts while mail is on.
func recipients(d *confedit.Draft) []string {
	all := valuesOf(d, "mail.to")
	for _, section := range d.Sections(mailSection) {
		all = append(all, confedit.Values(section, "email_to")...)
	}
	return all
}

// setServer writes the server, the sender and the login of s. What s leaves out stays, but a stored
// login never follows to another server.
func setServer(d *confedit.Draft, s *Options) error {
	present := valueOf(d, "mail.server")
	isNew := s.Server != "" && s.Server != present
	wakesProgram := !isNew && strings.HasPrefix(present, "/") && !isMailOn(d)
	switch {
	case s.Server == "" && present == "":
		return fieldError("server", "is missing; give the mail server as HOST or HOST:PORT")
	case strings.HasPrefix(s.Server, "/"), wakesProgram:
		return fieldError("server", "must be HOST or HOST:PORT; only an edit of %s can let a program send the mails", config.ConfPath)
	case s.From == "" && valueOf(d, "mail.from") == "":
		return fieldError("from", "is missing; give the sender's address")
	case s.Username == "" && s.Password != "":
		return fieldError("username", "is missing, although there is a password")
	case s.Username != "" && s.Password == "" && (isNew || s.Username != valueOf(d, "mail.username")):
		return fieldError("password", "is missing; a stored one is never used for another server or login")
	}
	if isNew && present != "" {
		if err := leaveServer(d, s, present); err != nil {
			return err
		}
	}
	if isNew && s.Username == "" { // the node would log in with the password in its environment
		if err := d.Unset("mail.username"); err != nil {
			return err
		}
	}
	for _, f := range []specField{{"server", s.Server}, {"from", s.From}, {"username", s.Username}, {"password", s.Password}} {
		if f.value == "" {
			continue
		}
		if err := d.Set("mail."+f.name, f.value); err != nil {
			return err
		}
	}
	return nil
}

// leaveServer forgets the login at the present server, unless other mails need that server.
func leaveServer(d *confedit.Draft, s *Options, present string) error {
	users := slices.DeleteFunc(recipients(d), func(address string) bool { return address == s.To || !isMailOn(d) })
	if len(d.Sections("reports")) > 0 {
		users = append(users, "the daily reports")
	}
	if strings.HasPrefix(present, "/") {
		present = "a program"
	}
	if len(users) > 0 {
		return fieldError("server", "all mails share one server, and %s serves %s; leave the server out, or first change the setting mail.server",
			present, strings.Join(users, ", "))
	}
	return unsetLogin(d)
}

func unsetLogin(d *confedit.Draft) error {
	for _, key := range loginKeys {
		if err := d.Unset(key); err != nil {
			return err
		}
	}
	return nil
}

// turnMailOn refuses to wake the recipients that were written while mail was off.
func turnMailOn(d *confedit.Draft) error {
	if isMailOn(d) {
		return nil
	}
	if dormant := recipients(d); len(dormant) > 0 {
		return fmt.Errorf("mail is off, and turning it on would also send alerts to %s; "+
			"remove each with 'testudo destinations remove ADDRESS', or first set mail.enabled to true", strings.Join(dormant, ", "))
	}
	if err := d.Unset("mail.to"); err != nil { // only a placeholder is left
		return err
	}
	return d.Set("mail.enabled", "true")
}

// lowerMailLevel marks further alerts for mail, unless another recipient would get them too.
func lowerMailLevel(d *confedit.Draft, from, to int) error {
	m := &d.Config().Notifications.Mail
	for _, rule := range append([]config.MailRule{{To: m.To}}, m.Rules...) {
		if len(rule.To) > 0 && rule.Level < from {
			return fieldError("level", "only alerts from level %d are marked for mail, and lowering that would give %s more mails too; "+
				"choose %[1]d or more, or first change the setting mail.level", from, rule.To[0])
		}
	}
	return d.Set("mail.level", strconv.Itoa(to))
}

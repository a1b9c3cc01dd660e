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
)

// mailRecipient is the address and the format that make a mail destination.
type mailRecipient struct {
	address string
	format  config.MailFormat
}

// sections returns the sections that name r, in the order of the file.
func (r mailRecipient) sections(d *confedit.Draft) []*ossecxml.Element {
	all := slices.Concat(sectionsWith(d, "global", "email_to", r.address), sectionsWith(d, mailSection, "email_to", r.address))
	all = slices.DeleteFunc(all, func(e *ossecxml.Element) bool { return config.MailFormatOf(e) != r.format })
	slices.SortFunc(all, func(a, b *ossecxml.Element) int { return a.Start - b.Start })
	return all
}

// editMail changes a recipient's filter and address, and the server, sender and login that all mails share.
func editMail(d *confedit.Draft, found *Destination, u *Update) (name string, _ error) {
	var r mailRecipient
	r.address, _, _ = strings.Cut(found.Name, " ")
	for r.format < config.MailSMS && mail.NameOf(r.address, r.format) != found.ID {
		r.format++
	}
	if err := u.checkAddresses(); err != nil {
		return "", err
	}
	if err := editMailServer(d, r, u); err != nil {
		return "", err
	}
	if u.Level != 0 || len(u.Groups) > 0 || u.unsets("groups") {
		if err := editMailFilter(d, r, u); err != nil {
			return "", err
		}
	}
	if u.To == "" || u.To == r.address {
		return found.Name, nil
	}
	id := mail.NameOf(u.To, r.format)
	if err := checkNewID(d.Config(), id, "to"); err != nil {
		return "", err
	}
	for _, section := range slices.Backward(r.sections(d)) {
		addresses := confedit.Values(section, "email_to")
		for i := range addresses {
			if addresses[i] == r.address {
				addresses[i] = u.To
			}
		}
		if err := d.SetOption(section, "email_to", addresses...); err != nil {
			return "", err
		}
	}
	_, name, _ = strings.Cut(id, " ")
	return name, nil
}

func editMailServer(d *confedit.Draft, r mailRecipient, u *Update) error {
	if u.unsets("username") {
		if err := unsetLogin(d); err != nil {
			return err
		}
	}
	if u.Server+u.From+u.Username+u.Password == "" {
		return nil
	}
	shared := u.Options
	shared.To = r.address
	shared.Username = cmp.Or(u.Username, valueOf(d, "mail.username")) // so another server needs the password again
	return setServer(d, &shared)
}

func editMailFilter(d *confedit.Draft, r mailRecipient, u *Update) error {
	if err := r.isolate(d); err != nil {
		return err
	}
	if marked := mailLevel(d); u.Level != 0 && u.Level < marked {
		// lowerMailLevel must not take this recipient for another one that would get more mails.
		if err := d.SetOption(r.sections(d)[0], "level", strconv.Itoa(marked)); err != nil {
			return err
		}
		if err := lowerMailLevel(d, marked, u.Level); err != nil {
			return err
		}
	}
	return u.setFilter(d, r.sections(d)[0])
}

// isolate gives r an <email_alerts> of its own, so that a change of its filter affects no other address.
func (r mailRecipient) isolate(d *confedit.Draft) error {
	sections := r.sections(d)
	if len(sections) != 1 {
		return fmt.Errorf("%s has %d filters; edit them in %s by hand, which also keeps its queue", r.address, len(sections), config.ConfPath)
	}
	section := sections[0]
	others := slices.DeleteFunc(confedit.Values(section, "email_to"), func(to string) bool { return to == r.address })
	if section.Name == mailSection && len(others) == 0 {
		return nil
	}
	options := []confedit.Option{{Name: "email_to", Value: r.address}}
	var attributes []ossecxml.Attr
	if section.Name == mailSection {
		attributes = section.Attrs
		for _, option := range section.Children {
			if option.Name != "email_to" {
				options = append(options, confedit.Option{Name: option.Name, Value: strings.TrimSpace(option.Text)})
			}
		}
	}
	if err := d.SetOption(section, "email_to", others...); err != nil {
		return err
	}
	return d.AddSectionWith(mailSection, attributes, options...)
}

package destinationapi

import (
	"fmt"
	"slices"
	"strings"

	"testudo/internal/analysis/notify/mail"
	"testudo/internal/installation/confedit"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/ossecxml"
)

// Removal asks for the removal of a destination.
type Removal struct {
	Name         string `json:"name" required:"true"`
	DiscardQueue bool   `json:"discard_queue,omitempty"`
}

// Apply is Remove, but refuses to discard the destination's queues unless r confirms that.
func (r Removal) Apply(d *confedit.Draft, queues *Queues) (removed string, _ error) {
	removed, err := Remove(d, r.Name)
	if err != nil || r.DiscardQueue {
		return removed, err
	}
	return removed, queues.check(removed)
}

// Remove deletes a destination from d, with the secrets that Add has stored for it. It returns the
// destination's name. A section that is off is found by its name, server or address.
func Remove(d *confedit.Draft, name string) (removed string, _ error) {
	cfg := d.Config()
	found, err := Find(describe(cfg), name)
	if errcode.Has(err, errcode.UnknownDestination) {
		return name, removeUnusable(d, name, err)
	}
	if err != nil {
		return "", err
	}
	if found.Type == TypeMail {
		address, _, _ := strings.Cut(found.Name, " ")
		return found.Name, removeRecipient(d, address, func(f config.MailFormat) bool { return mail.NameOf(address, f) == found.ID })
	}
	section := sectionOf(d, cfg, found)
	if section == nil {
		return "", fmt.Errorf("can't find the section of %s; remove it from %s by hand", found.Name, config.ConfPath)
	}
	return found.Name, removeWithFiles(d, section)
}

// sectionsWith returns the sections of a name in which an option has a value.
func sectionsWith(d *confedit.Draft, name, option, value string) []*ossecxml.Element {
	return slices.DeleteFunc(d.Sections(name), func(e *ossecxml.Element) bool { return !slices.Contains(confedit.Values(e, option), value) })
}

// sectionOf returns the section of an integration or a syslog server, or nil if its line has several alike.
func sectionOf(d *confedit.Draft, cfg *config.Config, of *Destination) *ossecxml.Element {
	var sections []*ossecxml.Element
	name := integrationSection
	if of.Type == TypeSyslog {
		name = syslogSection
		sections = sectionsWith(d, name, "server", cfg.Notifications.Syslog[of.index].Server)
	} else {
		sections = sectionsWith(d, name, "name", cfg.Notifications.Integrations[of.index].Name)
	}
	_, line := cfg.Source(fmt.Sprint(name, ".", of.index+1))
	sections = slices.DeleteFunc(sections, func(e *ossecxml.Element) bool { return e.Line != line })
	if len(sections) != 1 {
		return nil
	}
	return sections[0]
}

// removeUnusable removes what the configuration has no destination for. Without such a section, it returns unknown.
func removeUnusable(d *confedit.Draft, name string, unknown error) error {
	if slices.Contains(recipients(d), name) {
		return removeRecipient(d, name, func(config.MailFormat) bool { return true })
	}
	cfg := d.Config()
	sections := slices.Concat(sectionsWith(d, integrationSection, "name", name), sectionsWith(d, syslogSection, "server", name))
	isInUse := slices.ContainsFunc(cfg.Notifications.Syslog, func(out config.SyslogOutput) bool { return out.Server == name })
	if len(sections) != 1 || isInUse {
		return unknown
	}
	return removeWithFiles(d, sections[0])
}

// removeRecipient removes an address from the sections with some formats. After the last recipient it turns
// mail off, but keeps the server and the login.
func removeRecipient(d *confedit.Draft, address string, hasFormat func(config.MailFormat) bool) error {
	for _, name := range []string{mailSection, "global"} {
		for _, section := range slices.Backward(sectionsWith(d, name, "email_to", address)) {
			others := slices.DeleteFunc(confedit.Values(section, "email_to"), func(to string) bool { return to == address })
			var err error
			switch {
			case !hasFormat(config.MailFormatOf(section)):
			case len(others) == 0 && name == mailSection:
				err = d.RemoveSection(section)
			default:
				err = d.SetOption(section, "email_to", others...)
			}
			if err != nil {
				return err
			}
		}
	}
	if isMailOn(d) && len(recipients(d)) == 0 {
		return d.Set("mail.enabled", "false")
	}
	return nil
}

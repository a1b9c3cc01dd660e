package destinationapi

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/installation/confedit"
	"testudo/internal/installation/config"
	"testudo/internal/installation/ossecxml"
)

// Update describes a change of a destination. A field with the zero value keeps its setting.
type Update struct {
	Name string `json:"name" required:"true"` // as for Find
	Options
	Unset []string `json:"unset,omitempty"` // some of unsettable
}

// unsettable lists the fields of Options that an Update can remove.
var unsettable = []string{"groups", "key", "ca", "username"}

// handWritten describes the integrations that Add can't write.
var handWritten = map[string][]string{
	config.TypeSplunk:  {"url", "key", "ca"},
	config.TypeShuffle: {"url", "key", "ca"},
	config.TypeProgram: {"url", "key"},
}

// Editable reports whether an Update of d may have a field of Options. All have "level" and "groups".
func (d *Destination) Editable(field string) bool {
	t := TypeNamed(d.Type)
	return t != nil && t.Has(field) || slices.Contains(handWritten[d.Type], field)
}

// Edit changes a destination in d, and returns its name after that. The nodes give the changed destination
// its queue; see package forward.
func Edit(d *confedit.Draft, u Update) (name string, _ error) {
	cfg := d.Config()
	found, err := Find(describe(cfg), u.Name)
	if err != nil {
		return "", err
	}
	if err := u.check(found, cfg.Home); err != nil {
		return "", err
	}
	if found.Type == TypeMail {
		return editMail(d, found, &u)
	}
	section := sectionOf(d, cfg, found)
	if section == nil {
		return "", fmt.Errorf("can't find the section of %s; edit it in %s by hand", found.Name, config.ConfPath)
	}
	if err := u.setFilter(d, section); err != nil {
		return "", err
	}
	if found.Type == TypeSyslog {
		return editSyslog(d, found, section, &u)
	}
	return found.Name, editIntegration(d, found, section, &u)
}

// check refuses the fields that don't apply to a destination, and normalises the others.
func (u *Update) check(of *Destination, home string) (err error) {
	isGiven := map[string]bool{"level": u.Level != 0, "groups": len(u.Groups) > 0}
	for _, f := range u.textFields() {
		isGiven[f.name] = f.value != ""
		if (f.value != "" || u.unsets(f.name)) && !of.Editable(f.name) {
			return fieldError(f.name, "doesn't apply to the type %s", of.Type)
		}
	}
	for _, field := range u.Unset {
		if !slices.Contains(unsettable, field) {
			return fieldError("unset", "must name some of %s, not %.32q", strings.Join(unsettable, ", "), field)
		}
		if isGiven[field] {
			return fieldError(field, "can't be both set and unset")
		}
	}
	if len(u.Unset) == 0 && !slices.Contains(slices.Collect(maps.Values(isGiven)), true) {
		return errors.New("there is nothing to change; give a new URL, key, level or other setting")
	}
	return u.normalise(home)
}

func (u *Update) unsets(field string) bool { return slices.Contains(u.Unset, field) }

// setFilter writes the level and the groups into a section.
func (u *Update) setFilter(d *confedit.Draft, section *ossecxml.Element) error {
	if u.Level != 0 {
		if err := d.SetOption(section, "level", strconv.Itoa(u.Level)); err != nil {
			return err
		}
	}
	switch {
	case u.unsets("groups"):
		return d.SetOption(section, config.AgentGroupOption)
	case len(u.Groups) > 0:
		return d.SetOption(section, config.AgentGroupOption, strings.Join(u.Groups, ","))
	}
	return nil
}

// checkNewID returns an error if a destination can't take its queue along to another ID. field has changed the ID.
func checkNewID(cfg *config.Config, id, field string) error {
	if present := withID(cfg, id); present != nil {
		return fieldError(field, "%s is a destination already", present.Name)
	}
	if len(cfg.Notifications.Unusable) > 0 {
		return fieldError(field, "the queue can't move while another destination is off because of a mistake; "+
			"correct or remove that one first, which 'testudo destinations list' names")
	}
	return nil
}

package confedit

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/installation/localsettings"
	"testudo/internal/installation/ossecxml"
)

// confKey returns the key of an option of ossec.conf.
func confKey(declared config.ConfDeclaration) *Key {
	section, option, _ := strings.Cut(declared.Option, ".")
	k := &Key{
		Declaration: declared.Declaration,
		Setting:     declared.Option,
		File:        config.ConfPath,
		IsOwn:       localsettings.IsOwn(declared.Option),
		IsWritten:   true,
		parse:       declared.Parse,
		place:       confOption{section, option, declared.Kind},
	}
	if section == syslogSection {
		k.Setting, k.IsOwn, k.place = syslogSetting, false, syslogOption(option)
	}
	return k
}

// confOption is the place of an option in ossec.conf.
type confOption struct {
	section, name string
	kind          config.Kind
}

// sections returns the sections whose options count. Those of one name are joined, except that a later
// <auth> resets some options.
func (o confOption) sections(d *Draft) []*ossecxml.Element {
	all := d.Sections(o.section)
	if o.section == "auth" && len(all) > 1 && config.LaterAuthResets(o.name) {
		return all[len(all)-1:]
	}
	return all
}

func (o confOption) get(d *Draft) (values []string, isSet bool) {
	for _, section := range o.sections(d) {
		values = append(values, Values(section, o.name)...)
	}
	if len(values) == 0 || o.kind == config.KindList {
		return values, len(values) > 0
	}
	last := values[len(values)-1]
	if _, err := strconv.Atoi(last); err == nil && o.kind == config.KindDuration {
		last += "s"
	}
	return []string{last}, true
}

func (o confOption) set(d *Draft, values []string) error {
	sections := o.sections(d)
	if len(sections) == 0 {
		if o.section == "auth" { // a new section would open the port
			return fmt.Errorf("agents don't enrol at this node, because its %s has no <auth>", config.ConfPath)
		}
		if err := d.AddSection(o.section); err != nil {
			return err
		}
		sections = o.sections(d)
	}
	if o.kind == config.KindList {
		return spread(d, sections, o.name, values)
	}

	target := sections[len(sections)-1]
	for _, section := range sections {
		if section.Child(o.name) != nil && o.section != "auth" { // Wazuh and Testudo 0.5 read only the last <auth>
			target = section
		}
	}
	overridden := Values(target, o.name)
	overridden = overridden[:max(len(overridden)-1, 0)]
	return d.SetOption(target, o.name, append(overridden, o.format(values[0]))...)
}

// format returns a value in the spelling of ossec.conf.
func (o confOption) format(value string) string {
	switch {
	case o.kind == config.KindFlag && value == "true":
		return "yes"
	case o.kind == config.KindFlag:
		return "no"
	case o.kind == config.KindDuration && strings.HasSuffix(value, "s"): // it may have several units, as in 1m30s
		duration, _ := time.ParseDuration(value) // Key.Parse has written it
		return strconv.Itoa(int(duration.Seconds())) + "s"
	}
	return value
}

func (o confOption) unset(d *Draft) error { return spread(d, o.sections(d), o.name, nil) }

// spread makes values the list that some sections hold together. Each section keeps its number of items
// where possible, and the last section that has any gets the rest.
func spread(d *Draft, sections []*ossecxml.Element, name string, values []string) error {
	last := len(sections) - 1
	for i, section := range sections {
		if section.Child(name) != nil {
			last = i
		}
	}
	shares := make([][]string, len(sections))
	for i, section := range sections {
		count := min(len(Values(section, name)), len(values))
		if i == last {
			count = len(values)
		}
		shares[i], values = values[:count], values[count:]
	}
	for i, section := range slices.Backward(sections) {
		if err := d.SetOption(section, name, shares[i]...); err != nil {
			return err
		}
	}
	return nil
}

package confedit

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/textfile"
)

// This file has the keys that say who may enrol.

func enrolmentPasswordKey() *Key {
	k := secretKey("enrolment.password", "Agents need this password to enrol. Agents that have enrolled stay connected.", enrolmentPassword{})
	k.Setting, k.File = "auth.use_password", config.ConfPath
	return k
}

// enrolmentPassword is the place of the password in authd.pass, which counts with <use_password>.
type enrolmentPassword struct{}

var usePassword = confOption{"auth", "use_password", config.KindFlag}

func (enrolmentPassword) get(d *Draft) (values []string, isSet bool) {
	if used, _ := usePassword.get(d); !slices.Equal(used, []string{"yes"}) {
		return nil, false
	}
	password, _ := textfile.FirstLine(d.files[layout.EnrolPassword]) // a damaged file is empty
	return []string{password}, true
}

func (enrolmentPassword) set(d *Draft, values []string) error {
	d.files[layout.EnrolPassword] = []byte(values[0] + "\n")
	if err := (openConfirmation{}).unset(d); err != nil { // it would apply again if the password were lost
		return err
	}
	return usePassword.set(d, []string{"true"})
}

func (p enrolmentPassword) unset(d *Draft) error {
	if _, isSet := p.get(d); !isSet {
		return nil
	}
	delete(d.files, layout.EnrolPassword)
	return usePassword.set(d, []string{"false"})
}

func openEnrolmentKey() *Key {
	declared := config.OpenEnrolmentDeclaration()
	return &Key{
		Declaration: declared,
		Setting:     config.OpenEnrolmentOption,
		File:        layout.LocalInternalOptions,
		parse:       declared.Parse,
		place:       openConfirmation{},
	}
}

// openConfirmation is the place of config.OpenEnrolmentOption in local_internal_options.conf.
type openConfirmation struct{}

// split returns the values of the option, and the file's other lines.
func (openConfirmation) split(d *Draft) (values []string, others string, err error) {
	text, _, err := textfile.Decode(d.files[layout.LocalInternalOptions])
	if err != nil {
		return nil, "", fmt.Errorf("%s: %w", layout.LocalInternalOptions, err)
	}
	var rest strings.Builder
	for line := range strings.Lines(text) {
		name, value, _ := strings.Cut(line, "=")
		if strings.TrimRight(name, " \t") == config.OpenEnrolmentOption {
			values = append(values, strings.TrimSpace(value))
		} else {
			rest.WriteString(strings.TrimSuffix(line, "\n") + "\n")
		}
	}
	return values, rest.String(), nil
}

func (c openConfirmation) get(d *Draft) (values []string, isSet bool) {
	written, _, _ := c.split(d) // a damaged file has no values
	if len(written) == 0 {
		return nil, false
	}
	return []string{strconv.FormatBool(written[0] == "1")}, true
}

func (c openConfirmation) set(d *Draft, values []string) error {
	_, others, err := c.split(d)
	if err != nil {
		return err
	}
	number := "0"
	if values[0] == "true" {
		number = "1"
	}
	d.files[layout.LocalInternalOptions] = []byte(others + config.OpenEnrolmentOption + "=" + number + "\n")
	return nil
}

func (c openConfirmation) unset(d *Draft) error {
	written, others, _ := c.split(d) // a damaged file has no values
	if len(written) == 0 {
		return nil
	}
	if strings.TrimSpace(others) == "" { // a blank file would be held back as an accident
		others = "# No internal options are set.\n"
	}
	d.files[layout.LocalInternalOptions] = []byte(others)
	return nil
}

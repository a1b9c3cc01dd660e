package config

import (
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// Kind is the type of a setting's value.
type Kind string

// The kinds of settings.
const (
	KindText     Kind = "text"
	KindFlag     Kind = "flag"
	KindNumber   Kind = "number"
	KindSize     Kind = "size"
	KindDuration Kind = "duration"
	KindList     Kind = "list"
	KindURL      Kind = "url"         // it may hold a secret, so only its server is shown
	KindSecret   Kind = "secret"      // it is never shown
	KindPEM      Kind = "certificate" // one or more certificates in PEM format
)

// Declaration describes a setting to those who change it: commands and forms.
type Declaration struct {
	Path    string
	Doc     string
	Kind    Kind
	Takes   string   // the valid values, such as "true or false"; "" if only Doc says that
	Choices []string // the keywords, if the setting takes no other texts
	Default []string

	field *field
}

// Declarations returns the settings of testudo.yaml, except for "lists" and "masters".
func Declarations() []Declaration { return declare(settingFields()) }

// ListDeclarations returns the settings of one entry of "lists", without its name.
func ListDeclarations(name string) ([]Declaration, error) {
	if !listName.MatchString(name) {
		return nil, errors.New("a list's name has letters, digits, - and _; a GeoIP database's name also ends in .mmdb")
	}
	prefix := listsSetting + "." + name + "."
	return declare([]field{
		{path: prefix + "url", at: detached(SecretURL{}),
			doc: "The master downloads the list or GeoIP database from this URL, and keeps it current."},
		{path: prefix + "url_file", check: checkURLFile, at: detached(""),
			doc: "A file with the URL, in place of the option url."},
		{path: prefix + "every", min: 1, max: year, at: detached(defaultListInterval),
			doc: "The time between two downloads."},
		{path: prefix + "min_entries", min: 1, max: 1e9, at: detached(0),
			doc: "Refuse a download with fewer entries. The default is half as many as the list has."},
	}), nil
}

// detached returns the function at of a field that has no place in Config.
func detached[T any](initial T) func(*Config) any {
	return func(*Config) any { return &initial }
}

func declare(fields []field) []Declaration {
	defaults := Default("")
	all := make([]Declaration, len(fields))
	for i := range fields {
		f := &fields[i]
		d := Declaration{Path: f.path, Doc: f.doc, field: f}
		if f.check != nil {
			refusal, _ := errors.AsType[choiceError](f.check("")) // no choice is empty
			d.Choices = refusal.choices
		}
		d.Kind, d.Takes = f.describe(defaults, d.Choices)
		d.Default = d.Value(defaults)
		all[i] = d
	}
	return all
}

// describe returns a field's kind, and its valid values in words.
func (f *field) describe(c *Config, choices []string) (_ Kind, takes string) {
	switch f.at(c).(type) {
	case *bool:
		return KindFlag, "true or false"
	case *int, *int64:
		return KindNumber, fmt.Sprintf("a whole number from %.0f to %.0f", f.min, f.max)
	case *float64:
		return KindNumber, fmt.Sprintf("a number from %g to %g", f.min, f.max)
	case *ByteSize:
		return KindSize, fmt.Sprintf("a size from %s to %s", ByteSize(f.min), ByteSize(f.max))
	case *time.Duration:
		inUnits := func(seconds float64) string { return shortDuration(time.Duration(seconds * float64(time.Second))) }
		return KindDuration, "a time from " + inUnits(f.min) + " to " + inUnits(f.max)
	case *SecretURL:
		return KindURL, "a URL that begins with https:// or http://"
	case *[]netip.Prefix:
		return KindList, "addresses and networks, such as 192.0.2.1 and 10.0.0.0/24"
	case *[]string:
		if choices != nil {
			return KindList, "any of " + strings.Join(choices, ", ")
		}
		return KindList, ""
	}
	if choices != nil {
		return KindText, "one of " + strings.Join(choices, ", ")
	}
	return KindText, ""
}

// Value returns the setting's value in c: the items of a list, or else one text. An empty text has none.
func (d Declaration) Value(c *Config) (values []string) {
	switch v := d.field.at(c).(type) {
	case *string:
		values = []string{*v}
	case *SecretURL:
		values = []string{v.Reveal()}
	case *[]string:
		return *v
	case *[]netip.Prefix:
		for _, network := range *v {
			values = append(values, network.String())
		}
		return values
	default:
		return []string{show(v)}
	}
	if values[0] == "" {
		return nil
	}
	return values
}

// Parse checks what a user has typed, and returns it in the form of Value. Commas separate the items
// of a list too. A time may be given in days, as in 14d, and a store as a directory.
func (d Declaration) Parse(typed []string) ([]string, error) {
	n := &node{kind: kindList}
	switch {
	case d.Kind == KindList:
		for item := range strings.FieldsSeq(strings.ReplaceAll(strings.Join(typed, " "), ",", " ")) {
			n.list = append(n.list, &node{kind: kindText, text: item})
		}
	case len(typed) > 1:
		return nil, fmt.Errorf("it has one value, not %d", len(typed))
	default:
		n = d.scalar(strings.TrimSpace(strings.Join(typed, "")))
	}
	scratch := Default("")
	if err := d.field.set(scratch, n, false); err != nil {
		return nil, err
	}
	return d.Value(scratch), nil
}

func (d Declaration) scalar(text string) *node {
	n := &node{kind: kindText, text: text}
	days, err := strconv.ParseUint(strings.TrimSuffix(text, "d"), 10, 16)
	flag, isFlag := n.flag()
	switch {
	case decimal.MatchString(text) && d.Kind != KindURL:
		n.kind = kindNumber
	case d.Kind == KindDuration && err == nil && strings.HasSuffix(text, "d"):
		n.text = strconv.FormatUint(24*days, 10) + "h"
	case (d.Path == "backup.url" || d.Path == "bucket.url") && strings.HasPrefix(text, "/"):
		n.text = (&url.URL{Scheme: "file", Path: text}).String()
	case isFlag && (d.Path == FollowSetting || d.Path == ScanSetting):
		n.text = strconv.FormatBool(flag)
	}
	return n
}

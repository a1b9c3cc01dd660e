package destinationapi

import (
	"bytes"
	"fmt"
	"path"
	"strings"

	"testudo/internal/installation/confedit"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ossecxml"
	"testudo/internal/platform/credential"
)

// This file keeps the secrets and certificates of destinations in files.

// isNamed reports whether any setting may refer to a file. A comment counts too, which does no harm.
func isNamed(d *confedit.Draft, file string) bool {
	for _, settings := range []string{config.ConfPath, layout.Settings, layout.Overrides} {
		if bytes.Contains(d.Files()[settings], []byte(path.Base(file))) {
			return true
		}
	}
	return false
}

// fileOption stores a content, and returns an option that names its file. It never takes a file that a
// setting names, because that setting's key would then go to the new URL.
func fileOption(d *confedit.Draft, option, owner, suffix, content string) confedit.Option {
	name := "destination." + owner + "." + suffix
	for n := 2; isNamed(d, name); n++ {
		name = fmt.Sprintf("destination.%s.%d.%s", owner, n, suffix)
	}
	return confedit.Option{Name: option, Value: d.PutSecret(name, content+"\n")}
}

// replaceFile makes an option name a new file with a content, or removes the option if that is "". It
// deletes the earlier file as removeWithFiles does.
func replaceFile(d *confedit.Draft, section *ossecxml.Element, option, owner, suffix, content string) error {
	var files []string
	if content != "" {
		files = []string{fileOption(d, option, owner, suffix, content).Value}
	}
	if err := d.SetOption(section, option, files...); err != nil {
		return err
	}
	for _, file := range confedit.Values(section, option) {
		if !isNamed(d, file) {
			d.RemoveSecret(file)
		}
	}
	return nil
}

// removeWithFiles removes a section, and the files of fileOption that no other setting names.
func removeWithFiles(d *confedit.Draft, section *ossecxml.Element) error {
	if err := d.RemoveSection(section); err != nil {
		return err
	}
	for _, option := range section.Children {
		file := strings.TrimSpace(option.Text)
		if strings.HasSuffix(option.Name, "_file") && !isNamed(d, file) {
			d.RemoveSecret(file)
		}
	}
	return nil
}

// hasSecret reports whether an option, or else the file that replaces it, has a value.
func hasSecret(inline config.Secret, file, value string) bool {
	if file == "" {
		return inline.Reveal() == value
	}
	stored, err := credential.ReadSecret(file)
	return err == nil && stored == value
}

// hasCA reports whether a file, which may be "", has the certificates of a result of parseCA.
func hasCA(file, certificates string) bool {
	if file == "" {
		return certificates == ""
	}
	text, err := credential.ReadPEM(file)
	if err != nil {
		return false
	}
	stored, err := parseCA(string(text))
	return err == nil && stored == certificates
}

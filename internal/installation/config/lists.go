package config

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/download/weburl"
	"testudo/internal/platform/lazyregexp"
)

// ListSource is one entry of "lists" in testudo.yaml: a file that the master downloads
// (docs/reference/rules.md#lists-from-a-url).
type ListSource struct {
	Name       string
	URL        Secret
	URLFile    string // the absolute path of a file with the URL; set if URL is empty
	Every      time.Duration
	MinEntries int // 0 means half as many as the present list has
}

// Path returns the downloaded file's path in the home.
func (s ListSource) Path() string { return layout.DownloadedListsDir + "/" + s.Name }

const (
	listsSetting        = "lists"
	maxListSources      = 100
	defaultListInterval = 6 * time.Hour
)

const listsReference = `
# Lists that the master downloads to ` + layout.DownloadedListsDir + `/NAME, and keeps current.
#lists: [{name: blocked, url: "https://example.org/blocked.txt", every: 6h}]
`

var listName = lazyregexp.New(`^\w[\w-]{0,99}(?:\.mmdb)?$`)

// lists reads the setting "lists". Its errors never quote a URL, which may hold a secret.
func (d *decoder) lists(n *node) {
	isList := n.kind == kindNull || n.kind == kindList
	if !isList || len(n.list) > maxListSources {
		d.errorf(n.line, listsSetting, "must be a list of at most %d entries such as {name: NAME, url: URL}", maxListSources)
		return
	}
	var all []ListSource
	for _, entry := range n.list {
		s, err := d.listSource(entry)
		switch {
		case err != nil:
			d.errorf(entry.line, listsSetting, "%s", err)
		case slices.ContainsFunc(all, func(other ListSource) bool { return other.Name == s.Name }):
			d.errorf(entry.line, listsSetting, "the name %s is used twice", s.Name)
		default:
			all = append(all, s)
			d.config.sources[listsSetting+"."+s.Name] = d.source(entry.line)
		}
	}
	d.config.Testudo.Lists = all
}

func (d *decoder) listSource(entry *node) (ListSource, error) {
	s := ListSource{Every: defaultListInterval}
	fields := map[string]*field{
		"name":        {check: anyText, at: func(*Config) any { return &s.Name }},
		"url":         {check: anyText, at: func(*Config) any { return (*string)(&s.URL) }},
		"url_file":    {check: anyText, at: func(*Config) any { return &s.URLFile }},
		"every":       {min: 1, max: year, at: func(*Config) any { return &s.Every }},
		"min_entries": {min: 1, max: 1e9, at: func(*Config) any { return &s.MinEntries }},
	}
	for _, m := range entry.members {
		f := fields[m.key]
		if f == nil {
			return s, errors.New("an entry has an unknown key; its keys are name, url, url_file, every and min_entries")
		}
		if err := f.set(d.config, m.value, false); err != nil {
			return s, fmt.Errorf("%s: %w", m.key, err)
		}
	}
	s.URLFile = d.config.Abs(s.URLFile)
	switch {
	case !listName.MatchString(s.Name):
		return s, errors.New("each entry needs a name of letters, digits, - and _; a GeoIP database's name also ends in .mmdb")
	case (s.URL == "") == (s.URLFile == ""):
		return s, fmt.Errorf("%s needs either url or url_file", s.Name)
	case s.URL != "" && weburl.Server(s.URL.Reveal()) == "":
		return s, fmt.Errorf("%s: %w", s.Name, weburl.ErrInvalid)
	}
	return s, nil
}

func (c *Config) explainLists(add func(path, value string)) {
	for _, s := range c.Testudo.Lists {
		from := weburl.Server(s.URL.Reveal())
		if s.URLFile != "" {
			from = "the URL in " + s.URLFile
		}
		add(listsSetting+"."+s.Name, "from "+from+" every "+shortDuration(s.Every))
	}
}

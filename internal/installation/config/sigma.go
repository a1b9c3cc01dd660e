package config

import (
	"errors"
	"strings"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/lazyregexp"
)

// SigmaSource is the "sigma" section of testudo.yaml: a release of Sigma rules that the master keeps
// current (docs/reference/files.md#sigma-rules-from-a-url).
type SigmaSource struct {
	URL      SecretURL
	URLFile  string // an absolute path
	Every    time.Duration
	Level    string
	Status   []string // empty means any
	Name     string
	MinRules int // 0 means half as many as are in use
}

// IsUsed reports whether the settings name a release.
func (s SigmaSource) IsUsed() bool { return s.URL.Reveal() != "" || s.URLFile != "" }

// Dir returns the release's directory in the home.
func (s SigmaSource) Dir() string { return layout.SigmaDir + "/" + s.Name }

// defaultSigmaSource chooses the levels and statuses that SigmaHQ recommends for a start.
func defaultSigmaSource() SigmaSource {
	return SigmaSource{Every: 24 * time.Hour, Level: "high", Status: []string{"stable", "test"}, Name: "from-url"}
}

func sigmaFields() []field {
	return []field{
		{path: "sigma.url", at: func(c *Config) any { return &c.Sigma.URL },
			doc: "A ZIP or tar archive of Sigma rules that the master keeps current. The URL may have USER:PASSWORD@; " +
				"messages show only its server. " +
				"SigmaHQ's rules are at https://github.com/SigmaHQ/sigma/releases/latest/download/sigma_all_rules.zip"},
		{path: "sigma.url_file", check: checkURLFile, at: func(c *Config) any { return &c.Sigma.URLFile },
			doc: "A file with the URL, such as etc/sigma.url, in place of sigma.url. The master reads it for each check."},
		{path: "sigma.every", min: 1, max: year, at: func(c *Config) any { return &c.Sigma.Every },
			doc: "The time between two checks for a new release."},
		{path: "sigma.level", check: oneOf("informational", "low", "medium", "high", "critical"), at: func(c *Config) any { return &c.Sigma.Level },
			doc: "Take only rules of this level and above. With medium, expect to silence false positives. " +
				"SigmaHQ's packages have no rules below medium."},
		{path: "sigma.status", check: oneOf("stable", "test", "experimental"), at: func(c *Config) any { return &c.Sigma.Status },
			doc: "Take only rules with one of these statuses: stable, test, experimental. [] takes all rules, also those without a status."},
		{path: "sigma.name", check: CheckImportName, at: func(c *Config) any { return &c.Sigma.Name },
			doc: "The rules go to " + layout.SigmaDir + "/NAME. If an earlier import has this name, the master takes it over."},
		{path: "sigma.min_rules", max: 1e6, at: func(c *Config) any { return &c.Sigma.MinRules },
			doc: "Refuse a release of which fewer rules load. 0 means half as many as are in use."},
	}
}

var importName = lazyregexp.New(`^[A-Za-z0-9_-]{1,64}$`)

// CheckImportName accepts the name of a directory in layout.SigmaDir.
func CheckImportName(name string) error {
	if !importName.MatchString(name) {
		return errors.New("must have 1 to 64 letters, digits, '_' and '-'")
	}
	return nil
}

// checkURLFile refuses a URL in place of a path, because messages show paths.
func checkURLFile(text string) error {
	if strings.Contains(text, "://") {
		return errors.New("must be the path of a file; a URL belongs in url")
	}
	return nil
}

// finishSigma resolves the section's path, and checks it for conflicts.
func (c *Config) finishSigma() []Problem {
	s := &c.Sigma
	s.URLFile = c.Abs(s.URLFile)
	return c.checkOneURL("sigma", s.URL, s.URLFile)
}

// checkOneURL refuses a section that has both url and url_file.
func (c *Config) checkOneURL(section string, url SecretURL, file string) []Problem {
	if file == "" || url.Reveal() == "" {
		return nil
	}
	r, line := c.place(0, section+".url_file")
	r.errorf(line, section+".url_file", "takes the place of %s.url; remove one of them", section)
	return r.problems
}

package managerapi

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/installation/fault"
	"testudo/internal/installation/ossecxml"
	"testudo/internal/installation/release"
)

// checkUpload checks a new ossec.conf against the upload restrictions in api.yaml
// (docs/api.md#settings). It takes the texts of the current and the new file, and the
// elements of the new one. Errors: fault.InvalidXML, RemoteCommand, ProtectedSection,
// HigherVersions, PublicVirusTotal, VirusTotalCheck.
func (a *API) checkUpload(ctx context.Context, before, text []byte, roots []*ossecxml.Element) error {
	conf, err := a.apiSettings()
	if err != nil {
		return err
	}
	rules := &conf.Upload
	if _, installed := release.Installed(a.cfg.Dir); installed && rules.IsRestricted() {
		if err := ossecxml.CheckUnambiguous(bytes.NewReader(text), ossecxml.Limits{Bytes: maxConfBytes}); err != nil {
			return fault.New(fault.InvalidXML, "upload_configuration can't be checked, because Wazuh's daemons would read this differently: "+err.Error())
		}
	}
	old, oldErr := ossecxml.Parse(bytes.NewReader(before), ossecxml.Limits{Bytes: maxConfBytes})
	changes := func(find func([]*ossecxml.Element) []*ossecxml.Element) bool {
		return oldErr != nil || !slices.Equal(contents(find(effective(old))), contents(find(effective(roots))))
	}
	if a.cfg.Release.Get().ComparesUploads() {
		err = checkChanges(rules, changes)
	} else {
		err = checkPresence(rules, roots)
	}
	switch {
	case err != nil:
		return err
	case !rules.Indexer.Allow && changes(elementsAt("indexer")):
		return fault.Wrap(fault.ProtectedSection, "indexer", oldErr)
	case !rules.Limits.EPS.Allow && changes(elementsAt("global", "limits", "eps")):
		return fault.Wrap(fault.ProtectedSection, "global > limits > eps", oldErr)
	case !rules.VirusTotal.Allow:
		return a.checkVirusTotal(ctx, roots, rules.VirusTotal.MinimumQuota)
	}
	return nil
}

// effective returns the roots whose sections take effect.
func effective(roots []*ossecxml.Element) []*ossecxml.Element {
	return slices.DeleteFunc(slices.Clone(roots), func(root *ossecxml.Element) bool { return root.Name != "ossec_config" })
}

// checkPresence refuses a file that has forbidden commands or allows higher versions.
func checkPresence(rules *config.APIConfUpload, roots []*ossecxml.Element) error {
	for _, section := range elementsAt()(roots) {
		switch {
		case hasForbiddenCommand(rules, section):
			return fault.New(fault.RemoteCommand, nil)
		case (section.Name == "remote" || section.Name == "auth") && !rules.Agents.HigherVersions.Allow && allowsHigherVersions(section):
			return fault.New(fault.HigherVersions, nil)
		}
	}
	return nil
}

// checkChanges is like checkPresence, but refuses only a change of these options.
func checkChanges(rules *config.APIConfUpload, changes func(func([]*ossecxml.Element) []*ossecxml.Element) bool) error {
	for _, kind := range []struct {
		name    string
		allowed bool
	}{{"localfile", rules.RemoteCommands.LocalFile.Allow}, {"wodle", rules.RemoteCommands.Module.Allow}} {
		forbidden := func(roots []*ossecxml.Element) []*ossecxml.Element {
			return slices.DeleteFunc(elementsAt(kind.name)(roots), func(e *ossecxml.Element) bool { return !hasForbiddenCommand(rules, e) })
		}
		if !kind.allowed && changes(forbidden) {
			return fault.New(fault.RemoteCommand, kind.name)
		}
	}
	for _, name := range []string{"auth", "remote"} {
		if !rules.Agents.HigherVersions.Allow && changes(elementsAt(name, "agents", "allow_higher_versions")) {
			return fault.New(fault.HigherVersions, name+" > allow_higher_versions")
		}
	}
	return nil
}

// elementsAt returns a function that finds the elements at a path below the roots. Without
// a path it finds all sections.
func elementsAt(path ...string) func(roots []*ossecxml.Element) []*ossecxml.Element {
	return func(found []*ossecxml.Element) []*ossecxml.Element {
		for depth := range max(len(path), 1) {
			var children []*ossecxml.Element
			for _, e := range found {
				children = append(children, e.Children...)
			}
			found = slices.DeleteFunc(children, func(e *ossecxml.Element) bool { return path != nil && e.Name != path[depth] })
		}
		return found
	}
}

// contents returns one text for each element, in which comments and indentation don't show.
func contents(elements []*ossecxml.Element) []string {
	texts := make([]string, len(elements))
	for i, e := range elements {
		texts[i] = fmt.Sprintf("%s%q%q{%s}", e.Name, e.Attrs, strings.TrimSpace(e.Text), strings.Join(contents(e.Children), " "))
	}
	return texts
}

func hasForbiddenCommand(rules *config.APIConfUpload, section *ossecxml.Element) bool {
	rule := rules.RemoteCommands.LocalFile
	if name, _ := section.Attr("name"); section.Name == "wodle" && name == "command" {
		rule = rules.RemoteCommands.Module
	} else if section.Name != "localfile" {
		return false
	}
	return !rule.Allow && slices.ContainsFunc(section.Children, func(option *ossecxml.Element) bool {
		return option.Name == "command" && !slices.Contains(rule.Exceptions, option.Text)
	})
}

func allowsHigherVersions(section *ossecxml.Element) bool {
	return slices.ContainsFunc(elementsAt("agents", "allow_higher_versions")([]*ossecxml.Element{section}),
		func(option *ossecxml.Element) bool { return strings.TrimSpace(option.Text) == "yes" })
}

// Limits of the questions to VirusTotal for one upload.
const (
	virusTotalTime  = 10 * time.Second
	maxQuotaBytes   = 1 << 20
	virusTotalURL   = "https://www.virustotal.com"
	virusTotalQuota = "%s/api/v3/users/%s/overall_quotas"
)

// checkVirusTotal refuses the keys of VirusTotal integrations that have the hourly quota of
// a free account.
func (a *API) checkVirusTotal(ctx context.Context, roots []*ossecxml.Element, public int) error {
	ctx, cancel := context.WithTimeout(ctx, virusTotalTime)
	defer cancel()
	for _, section := range elementsAt("integration")(roots) {
		name, key := section.Child("name"), section.Child("api_key")
		if name == nil || key == nil || strings.TrimSpace(name.Text) != "virustotal" {
			continue
		}
		quota, err := hourlyQuota(ctx, cmp.Or(a.cfg.VirusTotalURL, virusTotalURL), strings.TrimSpace(key.Text))
		if withURL, ok := errors.AsType[*url.Error](err); ok {
			err = withURL.Err // the URL contains the key
		}
		if err != nil {
			return fault.New(fault.VirusTotalCheck, err.Error())
		}
		if quota == public {
			return fault.New(fault.PublicVirusTotal, "integrations > virustotal")
		}
	}
	return nil
}

func hourlyQuota(ctx context.Context, server, key string) (int, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, fmt.Sprintf(virusTotalQuota, server, url.PathEscape(key)), http.NoBody)
	if err != nil {
		return 0, err
	}
	request.Header.Set("X-Apikey", key)
	request.Close = true
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	var reply struct {
		Data struct {
			Hourly struct {
				User struct{ Allowed *int }
			} `json:"api_requests_hourly"`
		}
	}
	err = json.NewDecoder(io.LimitReader(response.Body, maxQuotaBytes)).Decode(&reply)
	if allowed := reply.Data.Hourly.User.Allowed; err == nil && allowed != nil {
		return *allowed, nil
	}
	return 0, errors.New("Unexpected VirusTotal response") //nolint:staticcheck // Wazuh's text
}

package localnode

import (
	"path/filepath"
	"slices"
	"strings"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/localsettings"
	"testudo/internal/installation/wazuhversion"
)

// Setting is the effective value of one setting.
type Setting struct {
	Path   string `json:"setting"`
	Value  string `json:"value"`
	Source string `json:"source"`
	Origin string `json:"origin,omitempty"` // "default", "override", "master", "own" or ""
}

// Settings returns every setting of a node, and where its value comes from.
func Settings(cfg *config.Config) []Setting {
	all := effectiveSettings(cfg)
	list := make([]Setting, len(all))
	for i, s := range all {
		list[i] = Setting{Path: s.Path, Value: s.Value, Source: s.Source, Origin: origin(cfg, s, all)}
	}
	return list
}

// effectiveSettings returns every setting. It lists the node's initial releases right after
// the setting "version".
func effectiveSettings(cfg *config.Config) []config.Setting {
	settings := cfg.Explain()
	at := slices.IndexFunc(settings, func(s config.Setting) bool { return s.Path == "version" })
	choice, err := wazuhversion.Choose(cfg.Home, cfg.Testudo.Version)
	if at < 0 || err != nil {
		return settings
	}
	presented := config.Setting{Path: "version.presented", Value: choice.Presented.String(), Source: choice.Source.Phrase()}
	stored := config.Setting{Path: "version.stored", Value: choice.Stored().String(), Source: presented.Source}
	if choice.Source == wazuhversion.FromLastRun {
		presented.Source, stored.Source = layout.SavedVersion, layout.SavedVersion
	}
	if choice.Stored() != choice.Presented {
		stored.Source = wazuhversion.FromInstallation.Phrase()
	}
	return slices.Insert(settings, at+1, presented, stored)
}

// origin returns where a setting's value comes from: "default", "override", or on a follower
// "master" or "own". It returns "" for a value from the files of a node that doesn't follow.
func origin(cfg *config.Config, s config.Setting, all []config.Setting) string {
	isIn := func(file string) bool { return strings.HasPrefix(s.Source, filepath.Join(cfg.Home, file)+":") }
	sharedFiles := slices.Concat(localsettings.Files(), []string{config.OptionsPath, layout.LocalInternalOptions})
	switch {
	case s.Source == config.BuiltIn:
		return "default"
	case isIn(layout.Overrides):
		return "override"
	case !cfg.Follows():
		return ""
	case !isOwnSetting(s.Path, all) && slices.ContainsFunc(sharedFiles, isIn):
		return "master"
	}
	return "own"
}

// isOwnSetting reports whether a follower keeps its own value of a setting. It looks up the kind
// of a <remote> section in all.
func isOwnSetting(path string, all []config.Setting) bool {
	parts := strings.Split(path, ".")
	if len(parts) != 3 || parts[0] != "remote" { // not remote.NUMBER.OPTION
		return localsettings.IsOwn(path) || path == "remote.secure"
	}
	isSyslog := slices.ContainsFunc(all, func(s config.Setting) bool {
		return s.Path == "remote."+parts[1]+".connection" && s.Value == `"syslog"`
	})
	return localsettings.IsOwnInRemote(parts[2], isSyslog)
}

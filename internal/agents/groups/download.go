package groups

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/openfile"
)

// downloadsFile is the file in etc/shared that tells Wazuh's daemons which group files
// to download from a URL.
const downloadsFile = "files.yml"

// maxDownloadsBytes limits the size of downloadsFile. Its parsed form can be 80 times as large.
const maxDownloadsBytes = 256 << 10

// parseDownloads returns the groups of a files.yml whose merged.mg is downloaded.
func parseDownloads(text []byte) (map[string]bool, error) {
	if len(text) > maxDownloadsBytes {
		return nil, fmt.Errorf("it is larger than %d KiB", maxDownloadsBytes>>10)
	}
	var parsed struct{ Groups yaml.Node }
	if err := yaml.Unmarshal(text, &parsed); err != nil {
		return nil, err
	}
	all := cmp.Or(parsed.Groups.Alias, &parsed.Groups)
	groups := map[string]struct{ Files map[string]string }{}
	if all.Kind != yaml.MappingNode {
		return nil, all.Decode(&groups) // an error, unless it is empty
	}

	downloaded := map[string]bool{}
	for pair := range slices.Chunk(all.Content, 2) { // Decode takes quadratic time in a mapping's keys
		clear(groups)
		one := yaml.Node{Kind: yaml.MappingNode, Content: pair}
		if err := one.Decode(&groups); err != nil {
			return nil, err
		}
		for name, group := range groups {
			if _, ok := group.Files[layout.MergedName]; ok {
				downloaded[name] = true
			}
		}
	}
	return downloaded, nil
}

// readDownloads reads files.yml and updates s.downloaded, the set of groups whose
// merged.mg is downloaded from a URL. If files.yml is broken, no group is removed from
// the set. Otherwise we could overwrite a downloaded merged.mg, and the group's agents
// would lose their configuration.
func (s *scan) readDownloads() {
	text, err := readText(s.shared, downloadsFile)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, openfile.ErrNotRegular) {
		err = nil
	}
	var downloaded map[string]bool
	if err == nil {
		downloaded, err = parseDownloads(text)
	}
	if err == nil {
		s.downloadFailures.Recovered(s.log, "etc/shared/files.yml is readable again.")
		clear(s.downloaded)
		maps.Copy(s.downloaded, downloaded)
		return
	}
	s.downloadFailures.Fail(s.log, slog.LevelWarn, "Can't read etc/shared/files.yml; groups that it may download keep their merged.mg until it is repaired.", slog.Any("error", err))
	if !strings.Contains(string(text), layout.MergedName) {
		return
	}
	for line := range strings.Lines(string(text)) { // to be safe, treat every key in the broken YAML as a group name
		key, _, _ := strings.Cut(line, ":")
		s.downloaded[strings.Trim(key, " \t\r\n\"'")] = true
	}
}

// isDownloaded reports whether the merged.mg of a group may have been downloaded, and
// so must not be overwritten. It returns false if we wrote the current merged.mg
// ourselves. We then keep that file up to date until a download replaces it.
func (s *scan) isDownloaded(group string) bool {
	if !s.downloaded[group] {
		return false
	}
	name := layout.SharedDir + "/" + group + "/" + layout.MergedName
	info, err := s.cfg.Home.Stat(name)
	own := s.outputs[name]
	return err != nil || own == nil || !own.known || own.stamp != stampOf(info)
}

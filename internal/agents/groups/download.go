package groups

import (
	"errors"
	"io/fs"
	"log/slog"
	"strings"

	"go.yaml.in/yaml/v3"
)

// downloadsFile, in etc/shared, names files of groups that the original's daemons download.
const downloadsFile = "files.yml"

// readDownloads finds the groups whose merged.mg is downloaded. A broken file takes no
// group off that list: its agents would lose their configuration.
func (s *scan) readDownloads() {
	text, err := readText(s.shared, downloadsFile)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, errSpecial) {
		err = nil
	}
	var parsed struct {
		Groups map[string]struct{ Files map[string]string }
	}
	if err == nil {
		err = yaml.Unmarshal(text, &parsed)
	}
	if err == nil {
		s.downloads.Recovered(s.log, "etc/shared/files.yml is readable again.")
		clear(s.downloaded)
		for name, group := range parsed.Groups {
			_, s.downloaded[name] = group.Files[mergedName]
		}
		return
	}
	s.downloads.Fail(s.log, slog.LevelWarn, "Can't read etc/shared/files.yml; groups that it may download keep their merged.mg until it is repaired.", slog.Any("error", err))
	if !strings.Contains(string(text), mergedName) {
		return
	}
	for line := range strings.Lines(string(text)) { // after a start, nothing better is known
		key, _, _ := strings.Cut(line, ":")
		s.downloaded[strings.Trim(key, " \t\r\n\"'")] = true
	}
}

// isDownloaded returns whether the merged.mg of a group may have been downloaded. A file
// that this Builder has written in the absence of a download is kept up to date.
func (s *scan) isDownloaded(group string) bool {
	if !s.downloaded[group] {
		return false
	}
	name := sharedDir + "/" + group + "/" + mergedName
	info, err := s.cfg.Home.Lstat(name)
	own := s.outputs[name]
	return err != nil || own == nil || !own.known || own.stamp != stampOf(info)
}

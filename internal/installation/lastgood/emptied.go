package lastgood

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
)

// blanks are the characters that a failed write or a power cut can leave in a file.
const blanks = " \t\r\n\x00\ufeff"

func isBlank(content []byte) bool { return len(bytes.Trim(content, blanks)) == 0 }

func hasSettings(content []byte) bool {
	for line := range strings.Lines(string(content)) {
		line = strings.Trim(line, blanks)
		if line != "" && line != "{}" && line[0] != '#' {
			return true
		}
	}
	return false
}

// IsEmptied reports whether a file of settings had some before, and is blank or missing now. A file
// with only comments isn't emptied, because no accident writes comments.
func IsEmptied(before, now []byte) bool { return isBlank(now) && hasSettings(before) }

// Emptied returns the names of the files in f that were emptied since the node in dir accepted them.
func (f Files) Emptied(dir string) []string {
	if !slices.ContainsFunc(paths, f.mayBeEmptied) {
		return nil // the usual case, which needn't parse the saved files
	}
	saved, _ := Load(dir) // the node reports an unusable file when it starts
	return f.emptiedSince(saved.Accepted)
}

func (f Files) emptiedSince(before Files) []string {
	return slices.DeleteFunc(f.Changed(before), func(name string) bool {
		return !f.mayBeEmptied(name) || !hasSettings(before[name])
	})
}

// mayBeEmptied reports whether a file is blank, or is missing although it isn't optional.
func (f Files) mayBeEmptied(name string) bool {
	content, isRead := f[name]
	isRemoved := content == nil && isOptional(name)
	return isRead && !isRemoved && isBlank(content)
}

// isOptional reports whether deleting a file is the usual way to undo its settings.
func isOptional(name string) bool { return name != config.ConfPath && name != layout.Settings }

// AcceptEmptied records that the files in f were emptied on purpose, and returns their names. It
// never accepts ossec.conf, which every node needs.
func (f Files) AcceptEmptied(dir string) (names []string, err error) {
	err = Update(dir, func(saved *Saved) {
		for _, name := range f.emptiedSince(saved.Accepted) {
			if name != config.ConfPath {
				saved.Accepted[name] = f[name][:0] // without NULs, which are an error; a missing file stays nil
				names = append(names, name)
			}
		}
	})
	if err != nil {
		return nil, fmt.Errorf("accept the emptied %s: %w", strings.Join(names, ", "), err)
	}
	return names, nil
}

// Check returns an error for each of cfg's files that is emptied on disk.
func Check(cfg *config.Config) []config.Problem { return Read(cfg).check(cfg) }

func (f Files) check(cfg *config.Config) []config.Problem {
	emptied := f.Emptied(cfg.Home)
	problems := make([]config.Problem, len(emptied))
	for i, name := range emptied {
		text := "the file was emptied or deleted; on a master, put it back with 'testudo config rollback'. " +
			"On another node, take it from " + layout.LastGoodSettings + ", as docs/reference/configuration.md#an-emptied-file shows"
		if name != config.ConfPath {
			text += ". If it is intended, run 'testudo files --accept'"
		}
		problems[i] = config.Problem{Severity: config.SeverityError, File: locate(cfg, name), Text: text}
	}
	return problems
}

// Reread is like [config.Config.Reread], but an emptied file is an error too.
func Reread(running *config.Config) (*config.Config, []config.Problem) {
	return Read(running).Parse(running)
}

// Parse is like Reread for files that were read before. It checks and loads the same bytes, because
// a file is empty for a moment while an editor saves it.
func (f Files) Parse(running *config.Config) (*config.Config, []config.Problem) {
	next, problems := running.RereadFrom(f)
	return next, append(f.check(running), problems...)
}

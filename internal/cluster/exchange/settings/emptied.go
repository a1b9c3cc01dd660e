package settings

import (
	"fmt"
	"maps"
	"slices"

	"testudo/internal/installation/config"
	"testudo/internal/installation/lastgood"
	"testudo/internal/installation/layout"
)

// emptiedError is the error for emptied files that an operator may accept.
type emptiedError struct{ error }

// pick returns some files of s, with nil for the missing ones.
func (s Set) pick(files []string) lastgood.Files {
	picked := lastgood.Files{}
	for _, file := range files {
		picked[file] = s[file]
	}
	return picked
}

// checkEmptied returns an error if a local file of settings was emptied, and no operator has accepted
// that. It ignores the intended files.
func (h *home) checkEmptied(local Set, intended ...string) error {
	settings := local.pick(namedFiles(nil))
	emptied := settings.Emptied(h.options.Home)
	emptied = slices.DeleteFunc(emptied, func(file string) bool { return slices.Contains(intended, file) })
	if len(emptied) == 0 {
		return nil
	}
	err := fmt.Errorf("%s was emptied or deleted", listNames(emptied))
	if slices.Contains(emptied, config.ConfPath) {
		return err
	}
	return softError{emptiedError{err}}
}

// acceptEmptied records that some local files may be empty.
func (h *home) acceptEmptied(local Set, files []string) error {
	_, err := local.pick(files).AcceptEmptied(h.options.Home)
	return err
}

// mastersFiles returns the files of settings that only the master can empty on a follower.
func mastersFiles(local Set) []string {
	files := []string{layout.Settings, config.OptionsPath, layout.LocalInternalOptions}
	if local[config.APIConfPath] != nil { // each node decides whether it has this file
		files = append(files, config.APIConfPath)
	}
	return files
}

// lastAccepted returns local with the files of settings that the node has last read without an error,
// or nil if none are saved.
func (h *home) lastAccepted(local Set) Set {
	saved, _ := lastgood.Load(h.options.Home) // the node reports an unusable file when it starts
	if saved.Accepted == nil {
		return nil
	}
	good := maps.Clone(local)
	for _, file := range namedFiles(nil) {
		if content, isSaved := saved.Accepted[file]; isSaved {
			good.put(file, content)
		}
	}
	return good
}

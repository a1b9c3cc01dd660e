package confighistory

import (
	"errors"
	"io/fs"
	"path"
	"syscall"

	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/statefile"
)

// This file distinguishes the writes of commands on a stopped node from manual edits
// (docs/internals/formats.md#files-that-commands-write-on-a-stopped-node).

// changeTime returns when a file was last changed, in Unix nanoseconds, or 0 if it is missing. Unlike
// the time of modification, no program can set it.
func changeTime(root confine.Dir, name string) int64 {
	info, err := root.Stat(name)
	if err != nil {
		return 0
	}
	return info.Sys().(*syscall.Stat_t).Ctim.Nano()
}

// offlineWrites holds the files that commands have written while the node was stopped.
type offlineWrites struct {
	Version  int               `json:"version"`
	Files    map[string]int64  `json:"files"`              // the changeTime of each; a deleted directory has 0 too
	Accounts map[string]string `json:"accounts,omitempty"` // who has written each of Files
}

var offlineFile = statefile.File[offlineWrites]{Name: layout.OfflineWrites, Mode: 0o640, Version: 1}

// WroteOffline notes that a command has changed files or directories in the home of a stopped node,
// so that the next start doesn't take them for edits.
func WroteOffline(dir, account string, paths []string) error {
	root, err := home.Open(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	w, _ := statefile.Load(root, offlineFile) // the files of a lost note count as edits
	if w.Files == nil {
		w = offlineWrites{Version: offlineFile.Version, Files: map[string]int64{}}
	}
	if w.Accounts == nil {
		w.Accounts = map[string]string{}
	}
	for _, top := range paths {
		err := fs.WalkDir(root.FS(), top, func(name string, _ fs.DirEntry, err error) error {
			w.Files[name] = changeTime(root, name)
			w.Accounts[name] = account
			return err
		})
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return statefile.Save(root, offlineFile, w)
}

// authorOf returns the author of a change that was found at the start: a command, if the file is
// still as that has left it.
func (w offlineWrites) authorOf(root confine.Dir, name string) Author {
	now := changeTime(root, name)
	for ; name != "." && name != "/"; name = path.Dir(name) {
		if at, isNoted := w.Files[name]; isNoted && at == now {
			return Author{Kind: ByCommand, Account: w.Accounts[name]}
		}
		if now != 0 { // only a deletion can be noted under a parent
			break
		}
	}
	return Author{Kind: ByOffline}
}

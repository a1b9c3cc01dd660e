package keystore

import (
	"context"
	"log/slog"
	"os"
	"strings"
	"time"

	"testudo/internal/platform/confine"
	"testudo/internal/platform/lifecycle"
)

// replacedPoll is how often KeepEdits checks whether client.keys has been replaced.
const replacedPoll = time.Second

// KeepEdits protects keys that were added by hand while a master-eligible node was stopped
// or was losing its term. Call it before the node synchronises files as a standby: it reads
// client.keys at once.
//
// The returned task waits for the master's file. If that drops such keys, the task saves
// the earlier file in backup/undone. It returns when ctx ends.
func KeepEdits(root confine.Dir, o Options) (task func(context.Context) error) {
	o = o.withDefaults()
	file := keysFile{root: root, o: o}
	before, _ := file.read() // a file that can't be read has no keys to keep
	seen := file.seen
	return func(ctx context.Context) error {
		for before != "" && lifecycle.Sleep(ctx, replacedPoll) {
			if touched, err := file.modified(); err != nil || !touched {
				continue
			}
			now, err := file.read()
			appended := os.SameFile(file.seen, seen) && strings.HasPrefix(now, before) // by an enrolment at this node
			if err == nil && !file.missing && !appended {
				o.saveIfEdited(root, before, now)
				before = ""
			}
		}
		<-ctx.Done()
		return nil
	}
}

// saveIfEdited saves before, an earlier client.keys, if it has a key that the master's file
// (now) can't have removed.
func (o *Options) saveIfEdited(root confine.Dir, before, now string) {
	own, _ := parseTable(before)
	masters, _ := parseTable(now)
	if !hasOwnKey(own, masters, masters.highest) {
		return
	}
	name, err := o.saveUndone(root, before)
	if err != nil {
		o.Log.Error("The master's client.keys has replaced keys that only this node had.", slog.Any("error", err))
		return
	}
	o.Log.Warn(textReplaced, slog.String("copy", name))
}

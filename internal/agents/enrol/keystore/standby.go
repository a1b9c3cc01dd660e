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

// KeepEdits backs up keys that were added to client.keys by hand while this node was
// stopped or was being deposed as master. It reads client.keys at once, so call it before
// the node synchronises files as a standby.
//
// The returned task waits for the master's client.keys. If that lacks such keys, the task
// saves the earlier file in backup/undone. The task returns when ctx ends.
func KeepEdits(root confine.Dir, o Options) (task func(context.Context) error) {
	o = o.withDefaults()
	file := keysFile{root: root, o: o}
	before, _ := file.read() // ignore the error: an unreadable file has no keys to back up
	seen := file.seen
	return func(ctx context.Context) error {
		for before != "" && lifecycle.Sleep(ctx, replacedPoll) {
			if touched, err := file.modified(); err != nil || !touched {
				continue
			}
			now, err := file.read()
			appended := os.SameFile(file.seen, seen) && strings.HasPrefix(now, before) // an enrolment at this node appended a key; keep waiting for the master's file
			if err == nil && !file.missing && !appended {
				o.saveIfEdited(root, before, now)
				before = ""
			}
		}
		<-ctx.Done()
		return nil
	}
}

// saveIfEdited saves a backup of this node's earlier client.keys (before) if that has a key
// which was added by hand. now is the master's file; see hasOwnKey.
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

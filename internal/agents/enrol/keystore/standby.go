package keystore

import (
	"context"
	"log/slog"
	"time"

	"testudo/internal/installation/keytable"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/lifecycle"
)

// replacedPoll is how often KeepEdits checks whether client.keys has been replaced.
const replacedPoll = time.Second

// KeepEdits backs up keys that were added to client.keys by hand while this node was
// stopped or was being deposed as master. It looks at Options.Table at once, so call it before
// the node synchronises its keys as a standby.
//
// The returned task waits for the master's keys, which have arrived when arrived returns true. If
// they lack such keys, the task saves the earlier file in backup/undone. It returns when ctx ends.
func KeepEdits(root confine.Dir, o Options, arrived func() bool) (task func(context.Context) error) {
	o = o.withDefaults()
	before := o.Table.Refresh().Text
	size := before.Summary().Size // later lines are from enrolments at this node
	return func(ctx context.Context) error {
		for before != nil && lifecycle.WaitTick(ctx, replacedPoll) {
			done := arrived()
			if now := o.Table.Refresh().Text; now != before {
				o.saveIfEdited(root, before.Filter(func(l keytable.Line) bool { return l.At < size }, nil), now)
				done = true
			}
			if done {
				before = nil
			}
		}
		<-ctx.Done()
		return nil
	}
}

// saveIfEdited saves a backup of this node's earlier keys if they have one that was added by hand;
// see hasOwnKey.
func (o *Options) saveIfEdited(root confine.Dir, before, masters *keytable.Text) {
	if !hasOwnKey(before.Lines(), masters.Summary().Highest, func(id string) (keytable.Line, bool) { return find(masters, keytable.ID, id, nil) }) {
		return
	}
	name, err := o.saveUndone(root, before.Bytes())
	if err != nil {
		o.Log.Error("The master's client.keys has replaced keys that only this node had.", slog.Any("error", err))
		return
	}
	o.Log.Warn(textReplaced, slog.String("copy", name))
}

package confighistory

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"testudo/internal/files/manifest"
	"testudo/internal/installation/lastgood"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sorted"
)

// ErrNoEffect is an error of Mirror.
var ErrNoEffect = errors.New("has no effect")

// Stamp returns a text that changes with the accepted files, or false while some aren't known.
func (h *History) Stamp(ctx context.Context) (stamp string, known bool) {
	known = true
	err := h.locked(ctx, func() error {
		for _, name := range sorted.Keys(h.cfg.Sources) {
			s := h.cfg.Sources[name].Snapshot()
			if known = known && s != nil; known {
				stamp += fmt.Sprint(s.Files.Fingerprint())
			}
		}
		return nil
	})
	return stamp, known || err != nil // Mirror then returns the error
}

// Mirror makes some files of a source equal to wanted, and records that as a change of mounted
// files. If the result would be broken, it changes nothing. It returns ErrNoEffect if it has written
// a file that the master doesn't accept.
func (h *History) Mirror(ctx context.Context, name string, wanted Edits) error {
	source := h.cfg.Sources[name]
	return h.locked(ctx, func() error {
		before := source.Snapshot()
		if before == nil {
			return fmt.Errorf("the master's %s aren't known yet", name)
		}
		edits := maps.Clone(wanted)
		maps.DeleteFunc(edits, func(path string, content []byte) bool {
			e, exists := before.Files.Lookup(path)
			return exists == (content != nil) && (!exists || e.Digest == manifest.DigestOf(content))
		})
		if len(edits) == 0 {
			return nil
		}
		if err := checkEmptied(ctx, before, edits); err != nil {
			return err
		}
		if err := source.Check(ctx, edits); err != nil {
			return err
		}
		paths, w := sorted.Keys(edits), h.authors.begin(write{by: Author{Kind: ByMount}})
		defer h.authors.forget(w)
		err := source.Install(ctx, edits)
		h.authors.finish(w, paths)
		source.Rescan(ctx)
		_ = h.record(ctx) // Run retries, and reports a failure
		after := source.Snapshot()
		if err != nil || after == nil {
			return err
		}
		changed := slices.DeleteFunc(slices.Clone(paths), func(path string) bool { // own values can keep a file from equalling its edit
			was, _ := before.Files.Lookup(path)
			now, _ := after.Files.Lookup(path)
			return was.Digest == now.Digest
		})
		if len(changed) > 0 {
			h.cfg.Log.Info("Took over mounted files: " + logging.Printable(strings.Join(changed, ", ")) + ".")
		}
		for _, path := range paths {
			if _, exists := after.Files.Lookup(path); !exists && edits[path] != nil {
				return fmt.Errorf("%s %w: %s", path, ErrNoEffect, cmp.Or(after.Held[path], "it is neither a file of settings, nor a credential that they name, nor a file that the master distributes"))
			}
		}
		return nil
	})
}

// checkEmptied returns an error if a mounted file would empty a file of settings.
func checkEmptied(ctx context.Context, before *Snapshot, edits Edits) error {
	for _, path := range sorted.Keys(edits) {
		e, exists := before.Files.Lookup(path)
		if !exists || !lastgood.Covers(path) {
			continue
		}
		file, err := before.Open(ctx, e)
		if err != nil {
			return err
		}
		content, err := io.ReadAll(file)
		if err = errors.Join(err, file.Close()); err != nil {
			return err
		}
		if lastgood.IsEmptied(content, edits[path]) {
			return fmt.Errorf("%s was emptied; if that is intended, leave a comment in it", path)
		}
	}
	return nil
}

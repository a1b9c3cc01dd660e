package filesync

import (
	"errors"
	"log/slog"
	"slices"

	"testudo/internal/files/filetree"
	"testudo/internal/files/manifest"
)

// A Wazuh 4.7.5 master announces the digests from its last scan, but sends the files'
// current content. A file that is being written therefore arrives with the wrong
// digest. The next sync usually corrects that. But if the master scanned the file
// during the final write, it remembers the digest of the partial file with the mtime of
// the complete one, and never hashes the file again.

// acceptMismatches handles files from a Wazuh 4.7.5 master that don't match their
// announced digests. Such a file is rejected the first time, and accepted if it
// mismatches again in the next sync.
//
// The first result is d, minus any accepted file whose content the worker already has.
// The second is the number of accepted files. The caller must hold the mutex w.apply.
func (c *workerSession) acceptMismatches(log *slog.Logger, stage *filetree.Stage, d manifest.Difference) (manifest.Difference, int) {
	if c.s.PeerIsTestudo() {
		return d, 0 // a Testudo master checks each file against its digest when it sends it
	}
	c.mu.Lock()
	own := c.own
	c.mu.Unlock()
	before, now, taken := c.mismatched, make(map[string]bool), 0
	weigh := func(entries []manifest.Entry) []manifest.Entry {
		kept := make([]manifest.Entry, 0, len(entries))
		for _, e := range entries {
			digest, staged := stage.Digest(e.Path)
			if !staged || digest == e.Digest {
				kept = append(kept, e)
				continue
			}
			now[e.Path] = true
			if before[e.Path] {
				taken++
				if taken == 1 {
					c.w.mismatches.Fail(log, slog.LevelWarn, "The master has outdated digests for some files and sends them in every round. Save these files again on the master.",
						slog.String("first", e.Path))
				}
				e.Digest = digest
			}
			if !hasContent(own, e) {
				kept = append(kept, e)
			}
		}
		return kept
	}
	d.Missing, d.Shared = weigh(d.Missing), weigh(d.Shared)
	c.mismatched = now
	return d, taken
}

// hasContent reports whether m lists the entry's path with the same digest.
func hasContent(m *manifest.Manifest, e manifest.Entry) bool {
	if m == nil {
		return false
	}
	own, ok := m.Lookup(e.Path)
	return ok && own.Digest == e.Digest
}

// onlyMismatches reports whether the master is a Wazuh node and every problem is a file
// with a wrong digest. If so, it logs a line about them. acceptMismatches deals with
// such files in the next sync.
func (c *workerSession) onlyMismatches(log *slog.Logger, problems []filetree.Problem) bool {
	if c.s.PeerIsTestudo() || slices.ContainsFunc(problems, func(p filetree.Problem) bool { return !errors.Is(p.Err, filetree.ErrDigest) }) {
		return false
	}
	log.Info("Files changed on the master while they were being sent; the next round fetches them again.",
		"files", len(problems), "first", problems[0].Path)
	return true
}

// postponeWipe reports whether to ignore an update from the master that would delete
// all files of the worker. A Wazuh 4.7.5 master that has just started has an empty file
// list until it has hashed its files. Applying its update would leave the worker
// without keys and local rules until the next sync.
//
// Only one such update per connection is ignored, because the master doesn't allow
// another sync until it has finished hashing.
func (c *workerSession) postponeWipe(log *slog.Logger, diff manifest.Difference) bool {
	c.mu.Lock()
	own := c.own
	c.mu.Unlock()
	wipes := own != nil && len(diff.Extra) == diff.Len() && len(diff.Extra) == own.Len()
	if !wipes || c.wipePostponed || c.s.PeerIsTestudo() {
		return false
	}
	c.wipePostponed = true
	log.Info("The master lists no files; it may still be starting. This node keeps its files until the next check.")
	return true
}

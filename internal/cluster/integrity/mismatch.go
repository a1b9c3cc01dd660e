package integrity

import (
	"errors"
	"log/slog"
	"slices"

	"testudo/internal/files/filetree"
	"testudo/internal/files/manifest"
)

// A Wazuh 4.7.5 master announces the digests from its last scan but packs the current
// content. A file that is being written therefore arrives with the wrong digest, which
// the next round usually corrects. But if the master scanned the file during the final
// write, it keeps the digest of the partial file with the mtime of the complete one,
// and never hashes it again.

// acceptMismatches handles files from a Wazuh 4.7.5 master that don't match their
// announced digests. It lets such a file fail once, and accepts it if the next package
// has a mismatch for it too. It returns the difference without the mismatched files
// that the worker already has, and the number of accepted files. The caller must hold
// w.apply.
func (c *workerSession) acceptMismatches(log *slog.Logger, stage *filetree.Stage, d manifest.Difference) (manifest.Difference, int) {
	if c.s.PeerIsTestudo() {
		return d, 0 // a Testudo master verifies digests while packing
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
				if taken++; taken == 1 {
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

// onlyMismatches reports whether all problems are digest mismatches of a Wazuh master,
// which acceptMismatches resolves in the next round. If so, it logs them.
func (c *workerSession) onlyMismatches(log *slog.Logger, problems []filetree.Problem) bool {
	if c.s.PeerIsTestudo() || slices.ContainsFunc(problems, func(p filetree.Problem) bool { return !errors.Is(p.Err, filetree.ErrDigest) }) {
		return false
	}
	log.Info("Files have changed on the master while they were sent; the next round fetches them again.",
		"files", len(problems), "first", problems[0].Path)
	return true
}

// postponeWipe reports whether to ignore a package that deletes all files of the
// worker. A Wazuh 4.7.5 master that has just started compares with an empty list until
// it has hashed its files; obeying would leave the worker without keys and local rules
// for a round. That master permits the next check only after hashing, so only one
// package per connection is ignored.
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

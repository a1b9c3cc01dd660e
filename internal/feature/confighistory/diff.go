package confighistory

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/rogpeppe/go-internal/diff"

	"testudo/internal/api/call/redact"
	"testudo/internal/cluster/exchange/settings"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/secretmask"
)

// maxDiff is the size after which a diff only names the remaining files.
const maxDiff = 8 << 20

// revision is a change with its contents.
type revision struct {
	change
	old, new       []byte
	oldErr, newErr error // why a content isn't known
	held           bool  // one side is an edit that the master holds back
	isDenied       bool  // see Request.Denied
}

func (q query) diff(ctx context.Context) (r Report, err error) {
	numbers := q.Numbers
	if len(numbers) == 0 {
		if len(q.held()) > 0 {
			return q.diffHeld(ctx), nil
		}
		last, err := q.lastChange()
		if err != nil {
			return r, err
		}
		numbers = []int{last}
	}
	from, to := max(numbers[0]-1, 1), numbers[0]
	if len(numbers) > 1 {
		from, to = numbers[0], numbers[1]
		r.Summary = fmt.Sprintf("From entry %d to entry %d", from, to)
	} else {
		r.Summary = fmt.Sprintf("Entry %d", to)
		r.Entries = slices.DeleteFunc(q.list().Entries, func(e Entry) bool { return e.Number != to })
	}
	changes, err := q.changesBetween(from, to)
	r.Files, r.Diff = filesOf(changes), unifiedDiff(q.loadRevisions(ctx, changes, nil))
	return r, err
}

// diffHeld shows the held edits. It reverses the revisions, which lead from the edits to the
// accepted versions.
func (q query) diffHeld(ctx context.Context) Report {
	revisions := q.loadRevisions(ctx, nil, q.held())
	for i, v := range revisions {
		v.Old, v.New, v.old, v.new, v.oldErr, v.newErr = v.New, v.Old, v.new, v.old, v.newErr, v.oldErr
		revisions[i] = v
	}
	return Report{Summary: "Edits that the master holds back", Held: q.heldByPath(), Files: filesOf(changesIn(revisions)), Diff: unifiedDiff(revisions)}
}

func changesIn(revisions []revision) (changes []change) {
	for _, v := range revisions {
		changes = append(changes, v.change)
	}
	return changes
}

// loadRevisions reads the contents of changes and of the held files. The old side of a held file is
// its edit on disk. Its new side is its accepted version, unless changes names another.
func (q query) loadRevisions(ctx context.Context, changes []change, held map[file]string) (revisions []revision) {
	changes, listed := slices.Clone(changes), map[file]bool{}
	for _, c := range changes {
		listed[c.file] = true
	}
	for f := range held {
		if !listed[f] {
			changes = append(changes, change{file: f, New: q.store.current[f]})
		}
	}
	slices.SortFunc(changes, byPath)
	for _, c := range changes {
		v := revision{change: c, isDenied: slices.Contains(q.Denied, c.Path)}
		v.new, v.newErr = q.store.read(ctx, c.New)
		if _, v.held = held[c.file]; !v.held {
			v.old, v.oldErr = q.store.read(ctx, c.Old)
		} else if v.old, v.oldErr = q.snapshots[c.Source].Edited(c.Path); errors.Is(v.oldErr, fs.ErrNotExist) {
			v.Old, v.oldErr = version{}, nil
		} else {
			v.Old = version{Digest: digest(manifest.DigestOf(v.old))}
		}
		revisions = append(revisions, v)
	}
	return revisions
}

// unifiedDiff returns the revisions as a unified diff without secrets or control characters.
func unifiedDiff(revisions []revision) string {
	var b strings.Builder
	for _, v := range revisions {
		var hidden string
		switch err := errors.Join(v.oldErr, v.newErr); {
		case v.isDenied:
			hidden = "you lack the permission to read all of it"
		case v.isCredential():
			hidden = "it holds a secret"
		case err != nil:
			hidden, _, _ = strings.Cut(err.Error(), "\n")
		case bytes.IndexByte(v.old, 0) >= 0 || bytes.IndexByte(v.new, 0) >= 0:
			hidden = "it is binary"
		case b.Len() > maxDiff:
			hidden = "the diff is too long; select it with --file"
		default:
			v.writeHunks(&b)
			continue
		}
		fmt.Fprintf(&b, "%s %s (not shown: %s)\n", escape(v.Path), v.action(), escape(hidden))
	}
	return b.String()
}

// isCredential reports whether a whole file is secret.
func (v revision) isCredential() bool {
	key := []byte("PRIVATE KEY-----")
	return v.Source == SettingsSource && settings.IsSecret(v.Path) || bytes.Contains(v.old, key) || bytes.Contains(v.new, key) ||
		slices.Contains([]string{".pass", ".password", ".key", ".keys", ".token", ".secret"}, path.Ext(v.Path))
}

func (v revision) writeHunks(b *strings.Builder) {
	names := [2]string{"/dev/null", "/dev/null"}
	if v.Old.exists() {
		names[0] = "a/" + v.Path
	}
	if v.New.exists() {
		names[1] = "b/" + v.Path
	}
	fmt.Fprintf(b, "--- %s\n+++ %s\n", escape(names[0]), escape(names[1]))
	// <options> is secret in ossec.conf but not in a rule, so rules are masked as plain text.
	old, new, mask := v.old, v.new, secretmask.Text
	if !settings.InRuleset(v.Path) && !isBelow(v.Path, []string{layout.RulesDir, layout.DecodersDir, layout.ListsDir}) {
		lines := redact.Lines
		if v.Source == SettingsSource && path.Ext(v.Path) == ".yaml" {
			lines = redact.YAMLLines
		}
		old, new = maskSecrets(v.old, lines), maskSecrets(v.new, lines)
		mask = redact.MessageMasker(string(v.old), redact.Secrets(string(v.new))...) // a typo in a tag hides a secret from one side
	}
	hunks := slices.Collect(strings.Lines(string(diff.Diff("", old, "", new))))
	for _, line := range hunks[min(len(hunks), 3):] { // without the header
		line, _, _ = strings.Cut(strings.TrimSuffix(line, "\n"), "\x00")
		b.WriteString(line[:1] + escape(mask(line[1:])) + "\n")
	}
}

// maskSecrets masks a text with the function lines. It appends a NUL and a hash of the original to
// each masked line, so that a line whose secret has changed still differs.
func maskSecrets(text []byte, lines func(string) []string) (out []byte) {
	shown, i := lines(string(text)), 0
	for line := range bytes.Lines(text) {
		safe := redact.Mask // for the later lines of a long secret
		if i < len(shown) && (shown[i] != "\n" || len(line) == 1) {
			safe = shown[i]
		}
		i++
		if safe == string(line) {
			out = append(out, line...)
		} else {
			out = fmt.Appendf(out, "%s\x00%x\n", strings.TrimSuffix(safe, "\n"), sha256.Sum256(line))
		}
	}
	return out
}

// escape writes control characters and invalid bytes as Go escapes, so that a file can't control
// the terminal or hide a line.
func escape(text string) string {
	var b strings.Builder
	for len(text) > 0 {
		r, size := utf8.DecodeRuneInString(text)
		if r == '\t' || unicode.IsGraphic(r) && (r != utf8.RuneError || size > 1) {
			b.WriteRune(r)
		} else {
			b.WriteString(strings.Trim(strconv.Quote(text[:size]), `"`))
		}
		text = text[size:]
	}
	return b.String()
}

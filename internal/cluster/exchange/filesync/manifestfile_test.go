package filesync

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"testudo/internal/files/manifest"
	"testudo/internal/testkit/check"
)

func ruleFile(number int, content string) *manifest.Entry {
	return &manifest.Entry{Path: fmt.Sprint("etc/rules/", number), ItemKey: "etc/rules/", Digest: manifest.DigestOf([]byte(content))}
}

// savedWithChanges returns a file that holds a large manifest and later changes of it.
func savedWithChanges(t *testing.T) (f *manifestFile, base, changed *manifest.Manifest) {
	root, err := os.OpenRoot(t.TempDir())
	check.Must(t, err)
	t.Cleanup(func() { root.Close() })
	edits := manifest.Edits{}
	for i := range largeManifest + 1 {
		edits[ruleFile(i, "").Path] = ruleFile(i, "")
	}
	base = manifest.Empty().With(edits)
	changed = base.With(manifest.Edits{"etc/rules/1": nil, "etc/rules/2": ruleFile(2, "new"), "etc/rules/-1": ruleFile(-1, "")})
	f = &manifestFile{home: root, name: "list"}
	check.Must(t, f.save(base), f.save(changed))
	return f, base, changed
}

func wantSaved(t *testing.T, f *manifestFile, want *manifest.Manifest, wantErr bool) *manifestFile {
	t.Helper()
	f = &manifestFile{home: f.home, name: f.name}
	got, err := f.load()
	if got == nil || got.Fingerprint() != want.Fingerprint() || err != nil != wantErr {
		t.Fatalf("loaded another manifest, or the error %v", err)
	}
	return f
}

func TestManifestFile_KeepsChangesUntilFolded(t *testing.T) {
	f, _, m := savedWithChanges(t)
	f = wantSaved(t, f, m, false)
	for i := range maxSavedChanges + 1 {
		m = m.With(manifest.Edits{ruleFile(10+i, "").Path: ruleFile(10+i, "later")})
		check.Must(t, f.save(m))
	}
	if f = wantSaved(t, f, m, false); len(f.changes) == 0 || len(f.changes) > 10 {
		t.Errorf("%d changes are left after a rewrite", len(f.changes))
	}
	check.Must(t, f.fold())
	if f = wantSaved(t, f, m, false); len(f.changes) > 0 {
		t.Errorf("%d changes are left after fold", len(f.changes))
	}
}

func TestManifestFile_SurvivesDamagedChanges(t *testing.T) {
	f, base, changed := savedWithChanges(t)
	whole, err := f.home.ReadFile("list" + changesSuffix)
	check.Must(t, err)
	for _, size := range []int{0, 10, 100, len(f.header()) + 1, len(whole) / 2, len(whole) - 1} {
		check.Must(t, f.home.WriteFile("list"+changesSuffix, whole[:size], 0o640))
		wantSaved(t, f, base, true)
	}
	check.Must(t, wantSaved(t, f, base, true).save(changed))
	wantSaved(t, f, changed, false)

	// The changes of an earlier manifest are no damage.
	stale := strings.Replace(string(whole), "rules/2", "rules/3", 1)
	check.Must(t, f.home.WriteFile("list"+changesSuffix, []byte(stale), 0o640))
	wantSaved(t, f, changed, false)
}

package filesync

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"testudo/internal/files/filetree"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/ledgertest"
)

func TestReadCommitted(t *testing.T) {
	const path = "etc/rules/a.xml"
	digest := manifest.DigestOf([]byte("abc"))
	header := encodeHeader(manifest.Entry{Digest: digest, Size: 3, ModTime: 1.5})
	longer := slices.Concat([]byte{recordHeader + 2}, header[1:], []byte("??"))
	tests := []struct {
		name, key, value string
		files            int
		err              string
	}{
		{"content in the record", path, string(header) + "abc", 1, ""},
		{"fields of a later release", path, string(longer) + "abc", 1, ""},
		{"not a file", "/later", "x", 0, ""},
		{"not synchronised by this node", "etc/other/a", "x", 0, ""},
		{"outside the home", "etc/rules/../../../a", string(header) + "abc", 0, ""},
		{"empty", path, "", 0, "cut off"},
		{"short header", path, string(header[:recordHeader]), 0, "cut off"},
		{"short content", path, string(header) + "ab", 0, "doesn't match"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			lease := new(ledgertest.Ledger).Elect()
			if err := lease.Commit(t.Context(), ledger.Put(ledger.Files, test.key, []byte(test.value))); err != nil {
				t.Fatal(err)
			}
			files, err := readCommitted(lease, manifest.DefaultItems())
			if err != nil || test.err != "" {
				if err == nil || test.err == "" || !strings.Contains(err.Error(), test.err) {
					t.Fatalf("got %v, want %q", err, test.err)
				}
				return
			}
			want := []manifest.Entry{{Path: path, ItemKey: "etc/rules/", Digest: digest, Size: 3, ModTime: 1.5}}[:test.files]
			if got := files.manifest.Entries(); !slices.Equal(got, want) || test.files > 0 && string(files.inline[path]) != "abc" {
				t.Errorf("got %v with %q", got, files.inline)
			}
		})
	}
}

// BenchmarkAdopt measures a takeover by a node that has all 10,000 files.
func BenchmarkAdopt(b *testing.B) {
	dir := b.TempDir()
	for i := range 10_000 {
		name := filepath.Join(dir, fmt.Sprintf("etc/shared/group%d/%d", i%100, i))
		if err := os.MkdirAll(filepath.Dir(name), 0o750); err != nil {
			b.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(name), 0o600); err != nil {
			b.Fatal(err)
		}
	}
	home, err := confine.Open(dir)
	if err != nil {
		b.Fatal(err)
	}
	defer home.Close()
	tree, err := filetree.Open(dir, filetree.Options{Items: manifest.DefaultItems()})
	if err != nil {
		b.Fatal(err)
	}
	defer tree.Close()
	var l ledgertest.Ledger
	adopt := func() {
		m := NewMaster(MasterConfig{
			Items: manifest.DefaultItems(), Ledger: l.Elect(), Home: home, States: noStates{}, Health: status.NewBoard(), Log: slog.New(slog.DiscardHandler),
		}, tree, nil)
		if err := m.Adopt(b.Context()); err != nil {
			b.Fatal(err)
		}
	}
	adopt() // the first call imports the files and isn't measured
	for b.Loop() {
		adopt()
	}
}

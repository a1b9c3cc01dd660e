package arch

import (
	"bytes"
	"io/fs"
	"os"
	"slices"
	"testing"
	"testing/fstest"

	"testudo/internal/testkit/check"
)

// TestManual checks that every relative link in the module's Markdown files resolves,
// and that every page is listed in its index.
func TestManual(t *testing.T) {
	m, err := loadManual(os.DirFS("../../.."))
	if err != nil {
		t.Fatal(err)
	}
	for _, problem := range slices.Concat(
		m.checkLinks(), m.checkIndex("README.md", "docs"),
		m.checkIndex("docs/reference/README.md", "docs/reference"), m.checkIndex("docs/internals/README.md", "docs/internals"),
	) {
		t.Error(problem)
	}
}

// TestManual_StaysShort checks that the introductory pages stay within their limits on words.
func TestManual_StaysShort(t *testing.T) {
	for name, limit := range map[string]int{"README.md": 1000, "ARCHITECTURE.md": 2000} {
		text, err := fs.ReadFile(os.DirFS("../../.."), name)
		check.Must(t, err)
		if words := len(bytes.Fields(text)); words > limit {
			t.Errorf("%s has %d words, and may have %d; move details to docs", name, words, limit)
		}
	}
}

func TestManual_CheckLinks(t *testing.T) {
	const linked = "# Top\n## `<auth>`: use_password in 4.7.5\n## Top\n```sh\n# comment\n```\n"
	for _, tc := range []struct{ name, text, want string }{
		{"page", "[a](../b.md)", ""},
		{"other file", "[a](../LICENSE)", ""},
		{"punctuation in a heading", "[`a`](../b.md#auth-use_password-in-475)", ""},
		{"repeated heading", "[a](../b.md#top-1)", ""},
		{"same page", "[a](#own)\n# Own", ""},
		{"URL", "[a](https://example.org/c.md)", ""},
		{"code", "`[a](c.md)`\n  ```\n[a](c.md)\n  ```", ""},
		{"missing page", "\n[a](b.md)", "docs/a.md:2: docs/b.md doesn't exist"},
		{"outside the module", "[a](../../b.md)", "docs/a.md:1: ../b.md doesn't exist"},
		{"missing anchor", "[a](#top)", "docs/a.md:1: docs/a.md has no heading #top"},
		{"comment in code", "[a](../b.md#comment)", "docs/a.md:1: b.md has no heading #comment"},
		{"anchor in another kind of file", "[a](../LICENSE#top)", "docs/a.md:1: LICENSE has no heading #top"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			m, err := loadManual(fstest.MapFS{
				"docs/a.md": {Data: []byte(tc.text)}, "b.md": {Data: []byte(linked)}, "LICENSE": {},
				"testdata/c.md": {Data: []byte("[a](missing.md)")},
			})
			if err != nil {
				t.Fatal(err)
			}
			var want []string
			if tc.want != "" {
				want = []string{tc.want}
			}
			if got := m.checkLinks(); !slices.Equal(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

func TestManual_CheckIndex(t *testing.T) {
	m, err := loadManual(fstest.MapFS{
		"README.md": {Data: []byte("[a](docs/a.md)")}, "docs/a.md": {}, "docs/b.md": {}, "docs/sub/c.md": {},
	})
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"README.md doesn't link to docs/b.md"}
	if got := m.checkIndex("README.md", "docs"); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

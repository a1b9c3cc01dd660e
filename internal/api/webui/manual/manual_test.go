package manual

import (
	"cmp"
	"errors"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"testudo/docs"
	"testudo/internal/testkit/check"
)

func small() *Manual {
	return New(fstest.MapFS{
		"disk.md": {Data: []byte("# Disks\nThe spool grows.\n## `<auth>`: a_b in 4.7\n## Disks\n" +
			"[one](reference/spool.md#size) [two *b*](internals/x.md) [three](../README.md#manual) ![four](a.png)\n\n" +
			"<script>alert(1)</script>\n\n[five](javascript:alert(1)) <b onclick=x>six</b>\n\n| a |\n|--:|\n| `b\\|c` |\n")},
		"new.md":             {Data: []byte("# New\n")},
		"reference/spool.md": {Data: []byte("# The spool\n## Size\nIt grows. [Back](../disk.md)\n")},
		"a.png":              {Data: []byte("picture")},
	}, "/help/")
}

func TestPage(t *testing.T) {
	page, err := small().Page("disk.md")
	check.Must(t, err)
	want := []Heading{{2, "<auth>: a_b in 4.7", "auth-a_b-in-47"}, {2, "Disks", "disks-1"}}
	if page.Title != (Heading{1, "Disks", "disks"}) || !slices.Equal(page.Headings, want) {
		t.Errorf("the headings are %v and %v", page.Title, page.Headings)
	}
	for _, part := range []string{
		`<h2 id="disks-1">`, `<a href="/help/reference/spool.md#size">one</a> two <em>b</em> <a href="/help/">three</a>`,
		`<img src="/help/a.png" alt="four">`, `<div class="scroll" tabindex="0"><table>`, "<code>b|c</code>", "</table>\n</div>",
		"!<h1", "!<script", "!javascript:", "!onclick", "!style=",
	} {
		text, isAbsent := strings.CutPrefix(part, "!")
		if strings.Contains(string(page.Body), text) == isAbsent {
			t.Errorf("want %s in %s", part, page.Body)
		}
	}
}

func TestPage_Missing(t *testing.T) {
	for _, name := range []string{"", "none.md", "reference", "a.png", "../disk.md", "/disk.md", "\xff.md"} {
		if _, err := small().Page(name); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%q: got %v", name, err)
		}
	}
}

func TestSearch(t *testing.T) {
	for query, want := range map[string][]string{
		"SPOOL":       {"/help/reference/spool.md", "/help/disk.md", "/help/disk.md#disks-1"},
		" grows size": {"/help/reference/spool.md#size"},
		"grows never": nil,
		"":            nil,
	} {
		hits, total := small().Search(query)
		var got []string
		for _, hit := range hits {
			got = append(got, hit.Path)
		}
		if !slices.Equal(got, want) || total != len(want) {
			t.Errorf("%q: got %q of %d, want %q", query, got, total, want)
		}
	}
	if hits, total := New(docs.Manual, "/").Search("e"); len(hits) != maxHits || total <= maxHits {
		t.Errorf("got %d hits of %d", len(hits), total)
	}
}

func TestContents(t *testing.T) {
	chapters := small().Contents()
	if got := chapters[len(chapters)-1].Pages; !slices.Equal(got, []Link{{"New", "/help/new.md"}}) {
		t.Errorf("the pages without a task are %v", got)
	}
	for i, chapter := range New(docs.Manual, "/").Contents() {
		if len(chapter.Pages) < len(tasks[i].pages) {
			t.Errorf("a page of %q is missing: %v", chapter.Title, chapter.Pages)
		}
	}
}

// TestManual_LinksResolve follows every link of the real manual as it is rendered.
func TestManual_LinksResolve(t *testing.T) {
	m := New(docs.Manual, "/")
	anchors := map[string]bool{"/#": true}
	for _, s := range m.index() {
		anchors["/"+s.page+"#"] = true
		anchors["/"+s.page+"#"+s.Anchor] = true
	}
	local := regexp.MustCompile(`<(?:a href|img src)="(/[^"#]*)?(?:#([^"]*))?"`)
	links := 0
	for _, s := range m.index() {
		if s.Level > 1 {
			continue
		}
		page, err := m.Page(s.page)
		check.Must(t, err)
		for _, link := range local.FindAllStringSubmatch(string(page.Body), -1) {
			links++
			target := cmp.Or(link[1], "/"+s.page)
			if path.Ext(target) == ".png" {
				_, err := m.Picture(target[1:])
				check.Must(t, err)
			} else if !anchors[target+"#"+link[2]] {
				t.Errorf("%s has the broken link %s", s.page, link[0])
			}
		}
		if strings.Contains(string(page.Body), "raw HTML omitted --></") {
			t.Errorf("%s loses text that looks like HTML; put it into backticks", s.page)
		}
	}
	if links < 500 {
		t.Errorf("only %d links were found", links)
	}
}

package webui

import "testing"

func TestMarkTimes_LinksTheManual(t *testing.T) {
	for text, want := range map[string]string{
		"See docs/bucket.md.":                 `See <a href="/page/help/bucket.md">docs/bucket.md</a>.`,
		"(docs/reference/state.md#a-b) <b>":   `(<a href="/page/help/reference/state.md#a-b">docs/reference/state.md#a-b</a>) &lt;b&gt;`,
		`docs/a.md#"onclick=x`:                `<a href="/page/help/a.md">docs/a.md</a>#&#34;onclick=x`,
		"/srv/docs/a.md, docs/internals/b.md": "/srv/docs/a.md, docs/internals/b.md",
	} {
		if got := string(markTimes(text)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

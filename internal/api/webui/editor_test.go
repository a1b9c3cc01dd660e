package webui

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestWithLineEndsOf(t *testing.T) {
	for _, c := range [][3]string{
		{"", "a\r\nb\r\n", "a\nb\n"},
		{"a\r\nb", "a\r\nb\r\nc", "a\r\nb\r\nc"},
		{"a\nb\r\nc\n", "new\r\nb\r\nc\r\n", "new\nb\r\nc\n"},
		{"\ufeffa\n", "new\r\na\r\n", "\ufeffnew\na\n"},
	} {
		if got := withLineEndsOf(c[0], c[1]); got != c[2] {
			t.Errorf("%q edited to %q: got %q, want %q", c[0], c[1], got, c[2])
		}
	}
}

// FuzzEditorLines checks that an unedited text survives a browser, and that a difference has the right line numbers.
func FuzzEditorLines(f *testing.F) {
	f.Add("\n\r\na\r\n\na", "a\n")
	f.Add("\ufeffa\nb\nc\nd\ne\nf\ng\nh\ni\nj\nk\n", "@@\n+\nb\nc\nd\ne\nf\ng\nh\ni\nj\nl")
	f.Fuzz(func(t *testing.T, stored, other string) {
		shown := strings.ReplaceAll(strings.TrimPrefix(stored, byteOrderMark), "\r\n", "\n")
		if got := withLineEndsOf(stored, strings.ReplaceAll(shown, "\n", "\r\n")); got != stored && !strings.Contains(shown, "\r") {
			t.Errorf("got %q", got)
		}
		texts := map[bool][]diffLine{true: numberLines(stored), false: numberLines(other)}
		for _, l := range difference(stored, other) {
			if l.Number > 0 && texts[l.Sign == "-"][l.Number-1].Text != l.Text {
				t.Errorf("wrong number: %+v", l)
			}
		}
	})
}

func TestServeDraft_WithoutSession(t *testing.T) {
	h := New(Config{})
	post := func(size int, origin string) string {
		r := httptest.NewRequest(http.MethodPost, ruleFilePath, strings.NewReader("text=typed"+strings.Repeat("x", size)))
		r.Header = http.Header{"Content-Type": {"application/x-www-form-urlencoded"}, "Origin": {origin}}
		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)
		return fmt.Sprint(w.Code, strings.Contains(w.Body.String(), "typed"))
	}
	got := []string{post(maxForm, ""), post(0, "https://other.invalid"), post(maxAnonymousDraft, "")}
	h.anonymousDrafts.Add(maxLargeDrafts)
	got = append(got, post(maxForm, ""), post(0, ""))
	if want := "[401 true 303 false 401 false 429 false 401 true]"; fmt.Sprint(got) != want {
		t.Errorf("got %v, want %s", got, want)
	}
}

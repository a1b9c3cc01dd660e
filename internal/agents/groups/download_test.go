package groups

import (
	"strings"
	"testing"
)

func TestParseDownloads_Size(t *testing.T) {
	text := "groups: {web: {files: {merged.mg: url}}}\n"
	text += strings.Repeat("#", maxDownloadsBytes-len(text))
	if downloaded, err := parseDownloads([]byte(text)); err != nil || !downloaded["web"] {
		t.Errorf("at the limit: %v, %v", downloaded, err)
	}
	if _, err := parseDownloads([]byte(text + "#")); err == nil {
		t.Error("a larger file is accepted")
	}
}

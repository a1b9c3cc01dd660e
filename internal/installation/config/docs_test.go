package config

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestDocs_NameEverySetting checks that docs/configuration.md names every setting
// that a node reads.
func TestDocs_NameEverySetting(t *testing.T) {
	named := map[string]bool{}
	text, err := os.ReadFile("../../../docs/configuration.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, code := range regexp.MustCompile("`[^`\n]+`").FindAllString(string(text), -1) {
		for _, word := range regexp.MustCompile(`[a-z0-9_-]+`).FindAllString(code, -1) {
			named[word] = true
		}
	}
	fields := slices.Concat(
		intervalFields(), settingFields(), agentFields(), databaseFields(), authFields(), keyRequestFields(), analysisFields(), responseFields(),
		optionFields(), authOptionFields(), remoteOptionFields(), analysisOptionFields(), dailyOptionFields(), monitorOptionFields())
	for i := range fields {
		path := fields[i].path
		if name := path[strings.LastIndexByte(path, '.')+1:]; !named[name] {
			t.Errorf("docs/configuration.md does not name %s", path)
		}
	}
}

package pcre

import (
	"fmt"
	"strings"
	"testing"

	"testudo/internal/platform/sorted"
	"testudo/internal/testkit/long"
)

// Each property must agree with libpcre2 on Latin-1, where Unicode's releases and script
// extensions make no difference.
func TestProperties_AsLibrary(t *testing.T) {
	var texts []string
	for c := range 256 {
		texts = append(texts, string([]byte{byte(c)}))
	}
	var questions []question
	for _, name := range sorted.Keys(properties()) {
		if properties()[name] == nil {
			t.Errorf("%s is short for an unknown property", name)
		}
		if !strings.Contains(name, ":") {
			questions = append(questions, question{fmt.Sprintf(`\p{%s}`, name), texts})
		}
	}
	compareWithLibrary(t, long.Sample(questions, 20))
}

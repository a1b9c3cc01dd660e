package confedit

import (
	"fmt"
	"strings"
	"testing"

	"testudo/internal/installation/config"
	"testudo/internal/testkit/docpage"
)

// TestDocs_Secrets checks the reference's table of the keys that take a file's content.
func TestDocs_Secrets(t *testing.T) {
	var b strings.Builder
	b.WriteString("| Key | Sets | Meaning |\n|---|---|---|\n")
	for _, k := range fixedKeys() {
		isContent := k.Kind == config.KindSecret || k.Kind == config.KindPEM
		if isContent && k.Setting != k.Path { // the others are in the tables of testudo.yaml
			fmt.Fprintf(&b, "| `%s` | `%s` | %s |\n", k.Path, k.Setting, docpage.Description(k.Doc, ""))
		}
	}
	docpage.Check(t, "../../../docs/reference/settings.md", "secrets", b.String())
}

package arch

import "testing"

func TestCheckPaths(t *testing.T) {
	const spelled = "package p\nconst a, b, c = \"etc/shared\", \"etc/shared/\", \"etc/shared.old\"\n"
	m := build(t, map[string]string{
		layoutDir + "/layout.go":     "package layout\nconst SharedDir = \"etc/shared\"\n",
		"internal/node/node.go":      spelled,
		"internal/node/node_test.go": spelled,
		"internal/files/tree/a.go":   spelled,
	})
	expect(t, m.checkPaths(),
		`internal/node/node.go:2: write layout.SharedDir instead of "etc/shared"`,
		`internal/node/node.go:2: write layout.SharedDir instead of "etc/shared/"`)
}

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

func TestCheckState(t *testing.T) {
	m := build(t, map[string]string{
		layoutDir + "/layout.go": "package layout\nconst DatabaseDir = \"queue/db\"\nconst New = \"queue/db/new.json\"\n",
		"internal/node/node.go": `package p
const known = "queue/db/testudo-drain.json"
const Socket = "queue/alerts/testudo-new"
const joined = layout.DatabaseDir + "/testudo-new"
const elsewhere = "var/testudo-new"`,
	})
	const advice = " needs a row in " + layoutDir + "/state.go"
	expect(t, m.checkState(),
		layoutDir+"/layout.go:3: queue/db/new.json"+advice,
		"internal/node/node.go:4: queue/db/testudo-new"+advice,
		"internal/node/node.go:5: var/testudo-new"+advice)
}

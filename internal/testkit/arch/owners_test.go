package arch

import "testing"

func TestCheckOwners(t *testing.T) {
	const calls = `package p
var a = os.Mkdir(dir, 0)
var b = os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0)
var c = os.OpenFile(name, os.O_RDWR, 0)
var d = fileowner.Mkdir(dir, 0)`
	m := build(t, map[string]string{
		"internal/node/a.go":               calls,
		"internal/node/a_test.go":          calls,
		"internal/platform/fileowner/a.go": calls,
	})
	expect(t, m.checkOwners(),
		"internal/node/a.go:2: use home.Open or package fileowner instead of os.Mkdir",
		"internal/node/a.go:3: use home.Open or package fileowner instead of os.OpenFile")
}

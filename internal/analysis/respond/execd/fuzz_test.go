package execd

import (
	"strings"
	"testing"

	"testudo/internal/platform/cjson"
)

// FuzzProgramInput checks that a program's input is always one line of JSON, and that its
// action and program are the ones that we set, whatever the command contains.
func FuzzProgramInput(f *testing.F) {
	f.Add(request("block1", "a\\n"))
	f.Add(`{"origin":{},"COMMAND":"x","command":1,"parameters":{"Program":"y"},"parameters":[]}`)
	f.Fuzz(func(t *testing.T, text string) {
		var document cjson.Document
		root, _ := document.Parse(text)
		if root.Get("command").Text() == "" {
			return
		}
		var c command
		c.before, c.after = programInput(root, "ours")
		line := c.input("add")
		root, _ = document.Parse(line)
		parameters := root.Get("parameters")
		if strings.Count(line, "\n") != 1 || root.Get("command").Text() != "add" || parameters.IsObject() && parameters.Get("program").Text() != "ours" {
			t.Errorf("the program gets %q", line)
		}
	})
}

package groups

import (
	"os"
	"testing"

	"testudo/internal/platform/atomicfile"
)

func TestWriteCommands(t *testing.T) {
	const drop = "firewall-drop60 - firewall-drop - 60\n"
	for _, test := range []struct{ name, before string }{
		{"no file", ""},
		{"up to date", restartCommands + drop},
		{"a removed response", restartCommands + "host-deny0 - host-deny - 0\n"},
	} {
		t.Run(test.name, func(t *testing.T) {
			home, err := os.OpenRoot(t.TempDir())
			if err != nil {
				t.Fatal(err)
			}
			defer home.Close()
			if err := home.MkdirAll(sharedDir, 0o750); err != nil {
				t.Fatal(err)
			}
			const name = sharedDir + "/" + arConf
			if test.before != "" {
				if err := home.WriteFile(name, []byte(test.before), 0o640); err != nil {
					t.Fatal(err)
				}
			}
			if err := WriteCommands(home, Owner{UID: atomicfile.Keep, GID: atomicfile.Keep}, drop); err != nil {
				t.Fatal(err)
			}
			if got, err := home.ReadFile(name); string(got) != restartCommands+drop {
				t.Errorf("got %q, %v", got, err)
			}
		})
	}
}

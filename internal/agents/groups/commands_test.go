package groups

import (
	"errors"
	"os"
	"testing"

	"testudo/internal/installation/layout"
)

func TestWriteCommands(t *testing.T) {
	const (
		drop = "firewall-drop60 - firewall-drop - 60\n"
		deny = "host-deny0 - host-deny - 0\n"
		own  = "own0 - own.sh - 0"
	)
	for _, test := range []struct {
		name, before string
		calls        []string
		want         string // expected lines after the restart commands
	}{
		{"no file", "", []string{drop}, drop},
		{"up to date", restartCommands + drop, []string{drop}, drop},
		{"removed responses", "", []string{drop + deny, drop}, drop},
		{"an operator's line", "restart-wazuh0 - restart-wazuh - 0\n" + own, []string{deny, "", drop}, drop + own + "\n"},
	} {
		t.Run(test.name, func(t *testing.T) {
			home, err := os.OpenRoot(t.TempDir())
			if err != nil {
				t.Fatal(err)
			}
			defer home.Close()
			if err := errors.Join(home.MkdirAll(layout.SharedDir, 0o750), home.MkdirAll("queue/alerts", 0o750)); err != nil {
				t.Fatal(err)
			}
			const name = layout.SharedDir + "/" + arConf
			if test.before != "" {
				if err := home.WriteFile(name, []byte(test.before), 0o640); err != nil {
					t.Fatal(err)
				}
			}
			for _, lines := range test.calls {
				if err := WriteCommands(home, lines); err != nil {
					t.Fatal(err)
				}
			}
			if got, err := home.ReadFile(name); string(got) != restartCommands+test.want {
				t.Errorf("got %q, %v", got, err)
			}
		})
	}
}

package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/api/access/userdb"
	"testudo/internal/installation/config"
	"testudo/internal/node/mounted"
	"testudo/internal/ops/setup"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/shortdir"
)

func TestPeers_FoundKeepsEnrolmentClosedAndNoPasswords(t *testing.T) {
	var said strings.Builder
	dirs := mounted.Dirs{Secrets: t.TempDir()}
	p := setup.Peer{Dir: filepath.Join(shortdir.New(t), "h"), Host: "n1", Mounted: dirs, Notice: func(line string) { said.WriteString(line) }}
	check.Must(t, os.WriteFile(filepath.Join(dirs.Secrets, "authd.pass"), []byte("secret"), 0o600),
		os.WriteFile(filepath.Join(dirs.Secrets, "ossec.conf"), []byte("<ossec_config><auth><use_password>no</use_password></auth></ossec_config>"), 0o600))
	check.Must(t, p.Found(t.Context()))
	if cfg, _ := config.Load(config.LoadOptions{Home: p.Dir}); !cfg.Auth.UsePassword || !strings.Contains(said.String(), "<use_password>") {
		t.Errorf("agents need a password: %v\n%s", cfg.Auth.UsePassword, &said)
	}
	if left, _ := filepath.Glob(filepath.Join(p.Dir, userdb.PasswordsFile)); left != nil {
		t.Error("the API's passwords are in", left)
	}
}

func TestPeers_NamesMustDiffer(t *testing.T) {
	if got := output(t, "node", "--peers=n.east,n1,n.west", "--secrets=s"); !strings.Contains(got, "two nodes would be named n;") {
		t.Error(got)
	}
}

package setupcmd

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/api/access/userdb"
	"testudo/internal/cli/command"
	"testudo/internal/installation/config"
	"testudo/internal/node/mounted"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/shortdir"
)

func TestPeers_FoundKeepsEnrolmentClosedAndNoPasswords(t *testing.T) {
	var said strings.Builder
	dirs := mounted.Dirs{Secrets: t.TempDir()}
	p := peer{Env: &command.Env{Ctx: t.Context(), Out: io.Discard, Err: &said}, dir: filepath.Join(shortdir.New(t), "h"), name: "n1", mounted: dirs}
	check.Must(t, os.WriteFile(filepath.Join(dirs.Secrets, "authd.pass"), []byte("secret"), 0o600),
		os.WriteFile(filepath.Join(dirs.Secrets, "ossec.conf"), []byte("<ossec_config><auth><use_password>no</use_password></auth></ossec_config>"), 0o600))
	check.Must(t, p.found())
	if cfg, _ := config.Load(config.LoadOptions{Home: p.dir}); !cfg.Auth.UsePassword || !strings.Contains(said.String(), "<use_password>") {
		t.Errorf("agents need a password: %v\n%s", cfg.Auth.UsePassword, &said)
	}
	if left, _ := filepath.Glob(filepath.Join(p.dir, userdb.PasswordsFile)); left != nil {
		t.Error("the API's passwords are in", left)
	}
}

package cli

import (
	"crypto/tls"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/api/access/userdb"
	"testudo/internal/feature/mounted"
	"testudo/internal/installation/config"
	"testudo/internal/ops/setup"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/shortdir"
)

func TestPeers_FoundGeneratesPasswordAndNoKey(t *testing.T) {
	p := setup.Peer{Dir: filepath.Join(shortdir.New(t), "h"), Host: "n1", Notice: func(string) {}}
	check.Must(t, p.Found(t.Context()))
	cfg, problems := config.Load(config.LoadOptions{Home: p.Dir})
	password, err := os.ReadFile(filepath.Join(p.Dir, "etc/authd.pass"))
	if err != nil || len(password) < 20 || !cfg.Auth.UsePassword || cfg.Cluster.Key != "" || config.HasErrors(problems) {
		t.Errorf("password of %d bytes (%v), required %t, problems %v", len(password), err, cfg.Auth.UsePassword, problems)
	}
}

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

// newPeer returns the only master-eligible node of a cluster. Any notice but that of the founding fails the test.
func newPeer(t *testing.T) *setup.Peer {
	secrets := t.TempDir()
	for _, name := range []string{"masters", "workers"} {
		check.Must(t, os.WriteFile(filepath.Join(secrets, name), []byte(strings.Repeat(name, 5)), 0o600))
	}
	p := &setup.Peer{Dir: filepath.Join(shortdir.New(t), "h"), Host: "n1", Hosts: []string{"n1"}, Mounted: mounted.Dirs{Secrets: secrets}}
	p.Notice = func(line string) {
		if !strings.HasPrefix(line, "Founded") {
			t.Error(line)
		}
	}
	return p
}

func TestPeers_ACredentialIsNotTheAPIsCertificate(t *testing.T) {
	p := newPeer(t)
	check.Must(t, p.Found(t.Context()))
	for name, text := range map[string]string{
		"testudo.yaml":          "indexer: {certificate: etc/tls.crt, key: etc/tls.key}",
		mounted.CertificateFile: "unfit for the API",
		mounted.KeyFile:         "unfit for the API",
	} {
		check.Must(t, os.WriteFile(filepath.Join(p.Mounted.Secrets, name), []byte(text), 0o600))
	}
	_, err := p.Prepare(t.Context()) // an attempt to install the pair would cause a notice
	check.Must(t, err)
}

func TestPeers_HomesTakeIPv6AndTheMountedCertificate(t *testing.T) {
	founded, earlier := newPeer(t), newPeer(t)
	check.Must(t, founded.Found(t.Context()))
	output(t, "init", "--home", earlier.Dir, "--name", "n1", "--no-local-logs")
	source := filepath.Join(founded.Dir, config.APITLSDir)
	check.Must(t, os.Symlink(filepath.Join(source, "server.crt"), filepath.Join(earlier.Mounted.Secrets, mounted.CertificateFile)))
	check.Must(t, os.Symlink(filepath.Join(source, "server.key"), filepath.Join(earlier.Mounted.Secrets, mounted.KeyFile)))

	certificates := map[string]bool{}
	for _, p := range []*setup.Peer{founded, earlier} {
		_, err := p.Prepare(t.Context())
		check.Must(t, err)
		cfg, problems := config.Load(config.LoadOptions{Home: p.Dir})
		if config.HasErrors(problems) || !cfg.Remote.Secure.IPv6 || !cfg.Auth.IPv6 || cfg.API.Ports()[0].Network != "tcp" {
			t.Errorf("agents %+v, enrolment %t, API %v, problems %v", cfg.Remote.Secure, cfg.Auth.IPv6, cfg.API.Ports(), problems)
		}
		pair, err := tls.LoadX509KeyPair(cfg.API.HTTPS.Certificate, cfg.API.HTTPS.Key)
		check.Must(t, err)
		certificates[string(pair.Leaf.Raw)] = true
	}
	if len(certificates) != 1 {
		t.Error("the mounted certificate isn't in use")
	}
	if files, err := earlier.Mounted.Read(); len(files) > 0 || err != nil {
		t.Errorf("the master would give %d secrets to all nodes (%v)", len(files), err)
	}
}

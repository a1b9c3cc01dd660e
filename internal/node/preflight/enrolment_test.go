package preflight

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"testudo/internal/installation/certificate"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/freeport"
	"testudo/internal/testkit/shortdir"
)

// enrolmentHome returns the configuration of a new home in which agents can enrol.
func enrolmentHome(t *testing.T) *config.Config {
	t.Helper()
	c := config.Default(shortdir.New(t))
	root, err := os.OpenRoot(c.Home)
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	if err := errors.Join(root.MkdirAll("etc", 0o770), root.MkdirAll(layout.RunDir, 0o770)); err != nil {
		t.Fatal(err)
	}
	if _, err := certificate.Make(root, certificate.Place{}, "127.0.0.1"); err != nil {
		t.Fatal(err)
	}
	c.Cluster.Disabled, c.Auth.Present, c.Auth.Port, c.Testudo.Enrolment.Address = false, true, 0, "127.0.0.1"
	return c
}

// checkEnrolment runs Check with the cluster port, the metrics and the analysis
// switched off.
func checkEnrolment(t *testing.T, c *config.Config) []config.Problem {
	c.Cluster.Role, c.Testudo.Metrics.Address, c.Testudo.Services.Choice[config.AnalysisService] = config.Worker, "", config.External
	return slices.DeleteFunc(Check(t.Context(), c, true), func(p config.Problem) bool { return p.Path == "services.analysis" })
}

func TestCheckEnrolment(t *testing.T) {
	c := enrolmentHome(t)
	used := freeport.New(t)
	ln, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", used))
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	put := func(name, text string) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(c.Home, name), []byte(text), 0o640); err != nil {
			t.Fatal(err)
		}
	}
	put("etc/other.key", "no key")
	for name, test := range map[string]struct {
		change func(*config.Config)
		want   string // a prefix of "file:line: severity: setting: text"
	}{
		"all is well":        {func(*config.Config) {}, ""},
		"nobody enrols":      {func(c *config.Config) { c.Auth.Present, c.Auth.Port = false, used }, ""},
		"not from elsewhere": {func(c *config.Config) { c.Auth.RemoteEnrollment, c.Auth.Port = false, used }, ""},
		"no certificate":     {func(c *config.Config) { c.Auth.Certificate = "etc/no.cert" }, "etc/no.cert: error: auth.ssl_manager_cert: read certificate: open "},
		"no key":             {func(c *config.Config) { c.Auth.CertificateKey = "etc/no.key" }, "etc/no.key: error: auth.ssl_manager_key: read private key: open "},
		"a bad key":          {func(c *config.Config) { c.Auth.CertificateKey = "etc/other.key" }, "etc/other.key: error: auth.ssl_manager_key: read private key etc/other.key: no usable"},
		"a bad authority":    {func(c *config.Config) { c.Auth.AgentCA = "etc/other.key" }, "etc/other.key: error: auth.ssl_agent_ca: CA certificate for agents: "},
		"no ciphers":         {func(c *config.Config) { c.Auth.Ciphers = "eNULL" }, "etc/ossec.conf: error: auth.ciphers: the list selects"},
		"a password to make": {func(c *config.Config) { c.Auth.UsePassword = true }, ""},
		"a port in use":      {func(c *config.Config) { c.Auth.Port = used }, fmt.Sprintf("etc/ossec.conf: error: auth.port: 127.0.0.1:%d (tcp) is in use by another program", used)},
		"another's address":  {func(c *config.Config) { c.Testudo.Enrolment.Address = "192.0.2.1" }, "etc/ossec.conf: error: enrolment.address: 192.0.2.1:0 (tcp) can't be opened"},
		"password": {func(c *config.Config) {
			put(layout.EnrolPassword, "\nsecret\n")
			c.Auth.UsePassword = true
		}, "etc/authd.pass:1: error: auth.use_password: read password for enrolment etc/authd.pass: the first line must be"},
	} {
		t.Run(name, func(t *testing.T) {
			_ = os.Remove(filepath.Join(c.Home, layout.EnrolPassword))
			changed := *c
			test.change(&changed)
			problems := checkEnrolment(t, &changed)
			got := ""
			if len(problems) > 0 {
				got = strings.TrimPrefix(problems[0].String(), c.Home+"/")
			}
			if len(problems) > 1 || !strings.HasPrefix(got, test.want) || (got == "") != (test.want == "") {
				t.Errorf("got %v, want %s", problems, test.want)
			}
			if test.want != "" && strings.Contains(fmt.Sprint(problems), "secret") {
				t.Error("the password is shown")
			}
		})
	}
	hold, err := home.LockAs(c.Home, home.Daemon)
	if err != nil {
		t.Fatal(err)
	}
	c.Auth.Port = used
	if problems := checkEnrolment(t, c); len(problems) > 0 {
		t.Errorf("the port is that of the node that runs: %v", problems)
	}
	if err := hold.Release(); err != nil {
		t.Fatal(err)
	}
	if problems := checkEnrolment(t, c); len(problems) != 1 || home.StartedAs(c.Home) != home.Daemon {
		t.Errorf("%v; the last node was started as %q", problems, home.StartedAs(c.Home))
	}
}

// A problem with a file is reported at the line of ossec.conf that names the file.
func TestCheckEnrolment_Line(t *testing.T) {
	dir := shortdir.New(t)
	if err := os.MkdirAll(filepath.Join(dir, "etc"), 0o770); err != nil {
		t.Fatal(err)
	}
	conf := "<ossec_config>\n  <auth>\n    <ssl_manager_cert>etc/no.cert</ssl_manager_cert>\n  </auth>\n  <cluster><disabled>no</disabled><key>" +
		strings.Repeat("k", 32) + "</key><nodes><node>127.0.0.1</node></nodes></cluster>\n</ossec_config>\n"
	if err := os.WriteFile(filepath.Join(dir, "etc/ossec.conf"), []byte(conf), 0o640); err != nil {
		t.Fatal(err)
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	if _, err := certificate.Make(root, certificate.Place{}, "127.0.0.1"); err != nil {
		t.Fatal(err)
	}
	cfg, problems := config.Load(config.LoadOptions{Home: dir})
	if config.HasErrors(problems) {
		t.Fatal(problems)
	}
	cfg.Auth.Port = 0
	problems = checkEnrolment(t, cfg)
	if len(problems) != 1 || !strings.HasPrefix(problems[0].String(), filepath.Join(dir, "etc/ossec.conf")+":3: error: auth.ssl_manager_cert: ") {
		t.Error(problems)
	}
}

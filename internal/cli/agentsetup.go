package cli

import (
	"cmp"
	_ "embed"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"text/template"

	"testudo/internal/agents/enrol/enrolport"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/release"
	"testudo/internal/platform/confine"
)

// agentSetupCmd implements "testudo agents setup".
type agentSetupCmd struct {
	homeFlag
	System  string   `arg:"" optional:"" values:"debian,rpm,windows,macos" help:"debian, rpm, windows or macos. Default: all."`
	Address []string `placeholder:"ADDR" help:"Addresses or host names at which the agent reaches the cluster, such as a load balancer or several nodes with this node's ports. Default: this machine's address."`
	Group   []string `placeholder:"GROUP" help:"Groups of the agent. Default: default."`
	Name    string   `help:"Name of the agent. Default: its machine's name."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*agentSetupCmd) Help() string {
	return "The commands download Wazuh's agent in the version that this cluster presents. If enrolment needs a password, they contain it."
}

//go:embed agentsetup.tmpl
var setupTemplate string

// agentSetup is the input of setupTemplate.
type agentSetup struct {
	Version   release.Release
	Variables []string // NAME=VALUE for the installer, without characters that a shell would interpret
	Password  string
}

var agentSystems = []string{"debian", "rpm", "windows", "macos"}

// installerValue matches the values that are safe to give to Wazuh's agent installers,
// which pass them through a shell and sed.
var installerValue = regexp.MustCompile(`^[\w:][\w.:-]*$`)

// Validate rejects values that an agent's installer can't take.
func (c *agentSetupCmd) Validate() error {
	if c.System != "" && !slices.Contains(agentSystems, c.System) {
		return fmt.Errorf("%.80q is not one of %s; Ubuntu counts as debian", c.System, strings.Join(agentSystems, ", "))
	}
	for _, value := range slices.Concat(c.Address, c.Group) {
		if !installerValue.MatchString(value) {
			return fmt.Errorf("%.80q: --address and --group take letters, digits, '.', ':', '_' and '-'", value)
		}
	}
	for _, address := range c.Address {
		if _, err := netip.ParseAddr(address); err != nil && strings.Contains(address, ":") {
			return fmt.Errorf("--address %s: give no port; the agent gets this node's ports", address)
		}
	}
	if c.Name != "" && (agent.CheckName(c.Name) != nil || !installerValue.MatchString(c.Name)) {
		return fmt.Errorf("--name %.80q: use 2 to 128 letters, digits, '.', '_' and '-'", c.Name)
	}
	return nil
}

// Run prints the commands for the chosen system, or for all.
func (c *agentSetupCmd) Run(e *env) error {
	dir, err := c.locate("")
	if err != nil {
		return err
	}
	cfg, problems := config.Load(config.LoadOptions{Home: dir})
	switch {
	case config.HasErrors(problems):
		return errors.New("the node's configuration is unreadable or has errors; 'testudo node -t' lists them")
	case cfg.Remote.Secure == nil:
		return errors.New("this node has no port for agents; add a <remote> section to its etc/ossec.conf, or run this on another node")
	case !cfg.Auth.Present || cfg.Auth.Disabled || !cfg.Auth.RemoteEnrollment:
		return errors.New("agents don't enrol at this node; run this on another node, or create a key with 'testudo agents add NAME'")
	}
	setup, err := c.setup(cfg)
	if err != nil {
		return err
	}
	for _, note := range c.notes(cfg) {
		fmt.Fprintf(e.err, "testudo: %s\n", note)
	}
	systems := agentSystems
	if c.System != "" {
		systems = []string{c.System}
	}
	forms := template.Must(template.New("").Funcs(template.FuncMap{"join": strings.Join, "sh": quoteArg, "powershell": quotePowerShell}).Parse(setupTemplate))
	texts := make([]string, len(systems))
	for i, system := range systems {
		var b strings.Builder
		if err := forms.ExecuteTemplate(&b, system, setup); err != nil {
			return err
		}
		texts[i] = b.String()
	}
	return e.print(strings.Join(texts, "\n"))
}

func (c *agentSetupCmd) setup(cfg *config.Config) (s agentSetup, err error) {
	choice, err := release.Choose(cfg.Home, cfg.Testudo.Version)
	if err != nil {
		return s, err
	}
	s.Version = choice.Presented
	for _, group := range c.Group {
		if !slices.Contains(groupNames(cfg.Home), group) {
			return s, unknownGroup(cfg.Home, group)
		}
	}
	port := cfg.Remote.Secure
	set := func(name, value, unlessDefault string) {
		if value != unlessDefault {
			s.Variables = append(s.Variables, name+"="+value)
		}
	}
	set("WAZUH_MANAGER", cmp.Or(strings.Join(c.Address, ","), reachableAddress(port.LocalIP).String()), "")
	set("WAZUH_MANAGER_PORT", strconv.Itoa(port.Port), "1514")
	if !port.TCP {
		set("WAZUH_PROTOCOL", strings.Join(slices.Repeat([]string{"udp"}, max(len(c.Address), 1)), ","), "")
	}
	set("WAZUH_REGISTRATION_PORT", strconv.Itoa(cfg.Auth.Port), "1515")
	set("WAZUH_AGENT_GROUP", strings.Join(c.Group, ","), "")
	set("WAZUH_AGENT_NAME", c.Name, "")
	if cfg.Auth.UsePassword {
		s.Password, err = enrolPassword(cfg.Home)
	}
	return s, err
}

// notes returns warnings about setups in which the printed commands aren't enough.
func (c *agentSetupCmd) notes(cfg *config.Config) (notes []string) {
	if cfg.Home == home.Installed {
		notes = append(notes, "don't run these commands on this machine: the agent's package would overwrite "+home.Installed+
			". To share the machine, stop the node and move its home to "+home.BesideAgent+" first")
	}
	if address := reachableAddress(cfg.Remote.Secure.LocalIP); len(c.Address) == 0 && address.IsLoopback() {
		notes = append(notes, "only an agent on this machine can reach "+address.String()+"; for others, give --address")
	}
	hasLists := func(group string) bool {
		_, err := os.Stat(filepath.Join(cfg.Home, layout.SharedDir, group, home.RootcheckLists()[0]))
		return err == nil
	}
	if len(c.Group) > 0 && !slices.ContainsFunc(c.Group, hasLists) && hasLists(agent.DefaultGroup) {
		notes = append(notes, "these groups lack rootcheck's lists, so the agent won't look for known rootkits; add the group default")
	}
	if cfg.Auth.AgentCA != "" {
		notes = append(notes, "this node requires a client certificate; copy one to the agent, and add its paths as WAZUH_REGISTRATION_CERTIFICATE and WAZUH_REGISTRATION_KEY")
	}
	return notes
}

// reachableAddress returns an address at which agents can reach a listener with the bind
// address bound. For a wildcard address, it returns the machine's first global IPv4
// address, or loopback if there is none.
func reachableAddress(bound netip.Addr) netip.Addr {
	if bound.IsValid() && !bound.IsUnspecified() {
		return bound
	}
	own, _ := net.InterfaceAddrs() // on error, fall back to loopback; the caller warns about that
	for _, a := range own {
		if prefix, err := netip.ParsePrefix(a.String()); err == nil && prefix.Addr().Is4() && prefix.Addr().IsGlobalUnicast() {
			return prefix.Addr()
		}
	}
	return netip.AddrFrom4([4]byte{127, 0, 0, 1})
}

func enrolPassword(dir string) (string, error) {
	root, err := confine.Open(dir)
	if err != nil {
		return "", err
	}
	defer root.Close()
	password, err := enrolport.ReadPassword(root)
	if errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("enrolment needs a password, but there is no %s yet; start the node, which generates it", layout.EnrolPassword)
	}
	return password.Reveal(), err
}

// quotePowerShell quotes a word for PowerShell. It escapes typographic single quotes too,
// because PowerShell treats them as string delimiters.
func quotePowerShell(word string) string {
	return "'" + regexp.MustCompile(`['‘’‚‛]`).ReplaceAllString(word, "$0$0") + "'"
}

// Package agentsetup writes the commands that install an agent and connect it to a node, and those
// that make its host log what the rules need. The command "testudo agents setup" and the web UI show them.
package agentsetup

import (
	"cmp"
	_ "embed"
	"errors"
	"fmt"
	"io/fs"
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
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/child"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/lazyregexp"
)

// Systems lists the systems for which there are commands.
var Systems = []string{"debian", "rpm", "windows", "macos"}

// Placeholder stands for the enrolment password if Options.HidePassword is set.
const Placeholder = "ENROLMENT-PASSWORD"

// SendBacklog is the option of a <localfile> that makes an agent send the lines that were written while
// it was stopped. At its first start, it sends nothing old. If a file's backlog exceeds max-size, 10 MB
// by default, the agent skips all of it without a word; 2G would overflow on Windows.
const SendBacklog = `<only-future-events max-size="1G">no</only-future-events>`

// Options describes the new agent. The caller checks that its groups exist.
type Options struct {
	Addresses    []string // at which it reaches the cluster; the default is from addressVariable, or this machine's
	Groups       []string
	Name         string // the default is its machine's name
	HidePassword bool
}

// installerValue matches the values that are safe to give to Wazuh's agent installers,
// which pass them through a shell and sed.
var installerValue = lazyregexp.New(`^[\w:][\w.:-]*$`)

// Validate rejects values that an agent's installer can't take.
func (o Options) Validate() error {
	for _, value := range slices.Concat(o.Addresses, o.Groups) {
		if !installerValue.MatchString(value) {
			return fmt.Errorf("%.80q: an address or group takes letters, digits, '.', ':', '_' and '-'", value)
		}
	}
	for _, address := range o.Addresses {
		if _, err := netip.ParseAddr(address); err != nil && strings.Contains(address, ":") {
			return fmt.Errorf("address %.80s: give no port; the agent gets this node's ports", address)
		}
	}
	if o.Name != "" && (agent.CheckName(o.Name) != nil || !installerValue.MatchString(o.Name)) {
		return fmt.Errorf("name %.80q: use 2 to 128 letters, digits, '.', '_' and '-'", o.Name)
	}
	return nil
}

// Setup holds the values in the commands.
type Setup struct {
	Version   wazuhversion.Release
	Variables []string // NAME=VALUE for the installer, without characters that a shell would interpret
	Password  string   // "" if enrolment needs none
	Notes     []string // warnings about setups in which the commands aren't enough

	HasOwnAddress bool // no address was given, so the agent gets only this node's
}

// New returns the setup of an agent for the node with the given settings. It fails if the options
// are invalid, or if agents can't enrol at that node.
func New(cfg *config.Config, o Options) (*Setup, error) {
	if len(o.Addresses) == 0 {
		o.Addresses = publishedAddresses()
	}
	switch err := o.Validate(); {
	case err != nil:
		return nil, err
	case cfg.Remote.Secure == nil:
		return nil, errors.New("this node has no port for agents; add a <remote> section to its etc/ossec.conf, or use another node")
	case !cfg.Auth.Present || cfg.Auth.Disabled || !cfg.Auth.RemoteEnrollment:
		return nil, errors.New("agents don't enrol at this node; use another node, or create a key with 'testudo agents add NAME'")
	}
	choice, err := wazuhversion.Choose(cfg.Home, cfg.Testudo.Version)
	if err != nil {
		return nil, err
	}
	s := &Setup{Version: choice.Presented, Notes: o.notes(cfg), HasOwnAddress: len(o.Addresses) == 0}
	port := cfg.Remote.Secure
	set := func(name, value, unlessDefault string) {
		if value != unlessDefault {
			s.Variables = append(s.Variables, name+"="+value)
		}
	}
	set("WAZUH_MANAGER", cmp.Or(strings.Join(o.Addresses, ","), ownAddress(cfg).String()), "")
	set("WAZUH_MANAGER_PORT", strconv.Itoa(port.Port), "1514")
	if !port.TCP {
		set("WAZUH_PROTOCOL", strings.Join(slices.Repeat([]string{"udp"}, max(len(o.Addresses), 1)), ","), "")
	}
	set("WAZUH_REGISTRATION_PORT", strconv.Itoa(cfg.Auth.Port), "1515")
	set("WAZUH_AGENT_GROUP", strings.Join(o.Groups, ","), "")
	set("WAZUH_AGENT_NAME", o.Name, "")
	if cfg.Auth.UsePassword && o.HidePassword {
		s.Password = Placeholder
	} else if cfg.Auth.UsePassword {
		s.Password, err = enrolPassword(cfg.Home)
	}
	return s, err
}

//go:embed commands.tmpl
var commands string

// Commands returns the lines to run on one of Systems.
func (s *Setup) Commands(system string) (string, error) { return render(system, s) }

// Tuning returns the lines that make an installed agent keep its log lines during a move or a
// stop, and restart it. Commands gives a new agent the same settings.
func Tuning(system string) (string, error) { return render("tune "+system, nil) }

func render(name string, values any) (string, error) {
	functions := template.FuncMap{
		"join": strings.Join, "sh": quoteShell, "powershell": quotePowerShell,
		"sendBacklog": func() string { return SendBacklog },
	}
	templates := template.Must(template.New("").Funcs(functions).Parse(commands + hostCommands))
	var text strings.Builder
	err := templates.ExecuteTemplate(&text, name, values)
	return text.String(), err
}

// notes returns warnings about setups in which the printed commands aren't enough.
func (o Options) notes(cfg *config.Config) (notes []string) {
	if cfg.Home == home.Installed && !child.IsInContainer() {
		notes = append(notes, "don't run these commands on this machine: the agent's package would overwrite "+home.Installed+
			". To share the machine, first follow docs/install.md#run-beside-an-agent")
	}
	if len(o.Addresses) == 0 {
		notes = append(notes, addressNotes(ownAddress(cfg))...)
	}
	hasLists := func(group string) bool {
		_, err := os.Stat(filepath.Join(cfg.Home, layout.SharedDir, group, home.RootcheckLists()[0]))
		return err == nil
	}
	if len(o.Groups) > 0 && !slices.ContainsFunc(o.Groups, hasLists) && hasLists(agent.DefaultGroup) {
		notes = append(notes, "these groups lack rootcheck's lists, so the agent won't look for known rootkits; add the group default")
	}
	if cfg.Auth.AgentCA != "" {
		notes = append(notes, "this node requires a client certificate; copy one to the agent, and add its paths as WAZUH_REGISTRATION_CERTIFICATE and WAZUH_REGISTRATION_KEY")
	}
	return notes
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

func quoteShell(word string) string { return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'" }

// quotePowerShell quotes a word for PowerShell. It escapes typographic single quotes too,
// because PowerShell treats them as string delimiters.
func quotePowerShell(word string) string {
	return "'" + regexp.MustCompile(`['‘’‚‛]`).ReplaceAllString(word, "$0$0") + "'"
}

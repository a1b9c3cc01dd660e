package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"

	"testudo/internal/api/userdb"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/release"
	"testudo/internal/lab/fleet"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/textfile"
)

// initCmd implements "testudo init", which creates a node's home directory.
type initCmd struct {
	homeFlag
	Role    string `enum:"master,worker," default:"" placeholder:"master|worker" help:"Role of the node. A cluster has one master; with --masters it is only the first."`
	Name    string `help:"Name of the node, unique in its cluster."`
	Cluster string `default:"wazuh" help:"Name of the cluster, the same on all nodes."`
	Key     string `help:"Key of the cluster: 32 letters and digits. Default: --key-file, else $$TESTUDO_KEY, else a new one on a master. Other users can see --key in the list of processes."`
	KeyFile string `placeholder:"FILE" help:"Read the key from this file (- for standard input)."`
	Master  string `placeholder:"ADDR" help:"Address or host name of the master. Required for workers, unless --masters is given."`
	Port    int    `default:"1516" help:"Port of the cluster, 1025 to 65534."`
	Bind    string `default:"0.0.0.0" placeholder:"ADDR" help:"Address on which a master, a master-eligible node and the API listen. Default: 0.0.0.0."`
	Metrics string `placeholder:"HOST:PORT" help:"Listen address for metrics and health checks; off disables them. Default: 127.0.0.1:9616."`
	Enrol   int    `name:"enrol-port" default:"1515" placeholder:"PORT" help:"Port for agent enrolment; 0 disables it. Default: 1515."`
	Agents  *int   `name:"agent-port" placeholder:"PORT" help:"Port for agent connections; 0 disables it. Default: 1514, or a free one if the cluster is on loopback and --enrol-port isn't 1515."`
	API     *int   `name:"api-port" placeholder:"PORT" help:"Port of the HTTP API and the page; 0 disables them. Default: 55000, or a free one as for --agent-port. With --force, adds the API to an existing home."`
	Version string `default:"auto" placeholder:"VERSION" help:"Wazuh version that the node presents, such as 4.14.7. Default: auto, which follows the cluster."`
	Force   bool   `help:"Add missing files to a non-empty directory; existing files are kept. A home with etc/ossec.conf needs no other flags."`
	JSON    bool   `name:"json" help:"Write JSON."`

	Unattended bool `help:"For services and containers: create the home only if there is none, and don't print the key. The default is a master named after this machine."`

	initMastersFlags
}

// initReport is the JSON output of "testudo init".
type initReport struct {
	Home    string   `json:"home"`
	Created []string `json:"created"`
	Kept    []string `json:"kept"`
	Key     string   `json:"key,omitempty"` // the cluster key, only if newly generated

	Fingerprint string `json:"fingerprint,omitempty"` // fingerprint of the enrolment certificate, if newly generated
	API         string `json:"api,omitempty"`         // URL of the HTTP API, if the node serves it

	Users []userdb.Credential `json:"users,omitempty"` // the API's users, only if newly created
}

// Validate rejects missing, conflicting and out-of-range flags.
func (c *initCmd) Validate() error {
	if c.Unattended && (c.Force || c.JSON) {
		return errors.New("--unattended can't be used with --force or --json")
	}
	if !c.Force && !c.Unattended && (c.Role == "" || c.Name == "") {
		return errors.New("missing flags: --name=STRING, --role=master|worker")
	}
	if c.Key != "" && c.KeyFile != "" {
		return errors.New("--key and --key-file can't be used together")
	}
	if c.Enrol < 0 || c.Enrol > 65535 {
		return fmt.Errorf("--enrol-port: %d is not a valid port", c.Enrol)
	}
	if c.Agents != nil && (*c.Agents < 0 || *c.Agents > 65535) {
		return fmt.Errorf("--agent-port: %d is not a valid port", *c.Agents)
	}
	if c.API != nil && (*c.API < 0 || *c.API > 65535) {
		return fmt.Errorf("--api-port: %d is not a valid port", *c.API)
	}
	if r, err := release.Parse(c.Version); c.Version != release.Auto && (err != nil || !r.IsSupported()) {
		return fmt.Errorf("--version: give auto or a version such as %s; Testudo supports %s", release.Newest, release.SupportedRange)
	}
	_, err := c.list()
	return err
}

// portOrNone converts the value of a port flag for [home.Spec]. In a flag, 0 disables
// the port. In home.Spec, -1 disables it and 0 selects the default.
func portOrNone(port int) int {
	if port == 0 {
		return -1
	}
	return port
}

// ports returns the ports of agents and of the API for home.Spec. A loopback node with a
// non-default enrolment port probably shares its machine with other nodes, so its
// defaults are free ports. An existing home gets an API only on request.
func (c *initCmd) ports(ctx context.Context, dir string) (agents, api int, err error) {
	api = config.DefaultAPIPort
	loopback := c.Master == "localhost" || net.ParseIP(c.Master).IsLoopback() || net.ParseIP(c.Bind).IsLoopback()
	if loopback && c.Enrol != 1515 && (c.Agents == nil || c.API == nil) {
		free, err := fleet.FreePorts(ctx, 2)
		if err != nil {
			return 0, 0, fmt.Errorf("%w; give --agent-port and --api-port", err)
		}
		agents, api = free[0], free[1]
	}
	if c.Agents != nil {
		agents = portOrNone(*c.Agents)
	}
	if c.API != nil {
		api = *c.API
	} else if _, err := os.Lstat(filepath.Join(dir, config.ConfPath)); err == nil {
		api = 0
	}
	return agents, api, nil
}

// apiURL returns the URL of the node's API, or "" if the node doesn't serve it.
func apiURL(cfg *config.Config) string {
	if !cfg.ServesAPI() {
		return ""
	}
	return cfg.API.URL()
}

// Run creates the node's home directory and prints a summary.
func (c *initCmd) Run(e *env) error {
	dir, _ := home.Locate(c.Home)
	if c.Unattended {
		return c.runUnattended(e, dir)
	}
	report, err := c.create(e.ctx, dir, c.Force)
	switch {
	case errors.Is(err, home.ErrNotEmpty):
		return fmt.Errorf("%w; nothing was changed; --force adds missing files and keeps existing ones", err)
	case err != nil:
		return err
	}
	cfg, _ := config.Load(config.LoadOptions{Home: dir}) // ignore problems here: "testudo node -t" reports them
	users, err := createUsers(e.ctx, cfg, &report)
	if err != nil {
		return err
	}
	if c.JSON {
		return writeJSON(e.out, initReport{
			Home: dir, Created: orEmpty(report.Created), Kept: orEmpty(report.Kept), Key: report.Key, Fingerprint: report.Fingerprint,
			API: apiURL(cfg), Users: users,
		})
	}
	_, err = io.WriteString(e.out, initSummary(dir, report, cfg, users))
	return err
}

// create creates the home directory as the flags specify.
func (c *initCmd) create(ctx context.Context, dir string, force bool) (home.Report, error) {
	key, err := c.key()
	if err != nil {
		return home.Report{}, err
	}
	agents, api, err := c.ports(ctx, dir)
	if err != nil {
		return home.Report{}, err
	}
	spec := home.Spec{
		Role: c.Role, Name: c.Name, Cluster: c.Cluster, Key: key, Master: c.Master, Port: c.Port, Bind: c.Bind, Metrics: c.Metrics,
		EnrolPort: portOrNone(c.Enrol), AgentPort: agents, APIPort: api, Version: c.Version,
	}
	if err := c.addTo(&spec, dir); err != nil {
		return home.Report{}, err
	}
	report, err := home.Init(dir, spec, force)
	if errors.Is(err, home.ErrSpec) {
		err = usageError{text: err.Error()}
	}
	return report, err
}

// keyVariable names the environment variable that may hold the cluster key.
const keyVariable = "TESTUDO_KEY"

// key returns the cluster key from --key, --key-file or the environment, or "" if none
// is set.
func (c *initCmd) key() (string, error) {
	var text []byte
	var err error
	switch {
	case c.Key != "":
		return c.Key, nil
	case c.KeyFile == "":
		return strings.TrimSpace(os.Getenv(keyVariable)), nil
	case c.KeyFile == "-":
		text, err = io.ReadAll(io.LimitReader(os.Stdin, 4<<10))
	default:
		text, err = readSmall(c.KeyFile)
	}
	if err != nil {
		return "", fmt.Errorf("read the key: %w", err)
	}
	key, err := textfile.Clean(text)
	if err != nil {
		return "", fmt.Errorf("read the key from %s: %w", c.KeyFile, err)
	}
	if key = strings.TrimSpace(key); key == "" {
		return "", fmt.Errorf("read the key: %s is empty", c.KeyFile)
	}
	return key, nil
}

func readSmall(name string) ([]byte, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return io.ReadAll(io.LimitReader(file, 4<<10))
}

// initSummary returns the output of "testudo init": the created files and the next
// steps.
func initSummary(dir string, r home.Report, cfg *config.Config, users []userdb.Credential) string {
	c := &cfg.Cluster
	var b strings.Builder
	fmt.Fprintf(&b, "Home of %s %s: %s\n", ctl.ConfiguredRole(cfg), c.NodeName, dir)
	shipped := 0
	for _, name := range r.Created {
		if strings.HasPrefix(name, "ruleset/") && !strings.HasSuffix(name, "/") {
			shipped++
			continue
		}
		fmt.Fprintf(&b, "  made  %s\n", name)
	}
	if shipped > 0 {
		fmt.Fprintf(&b, "  made  %d files of decoders, rules and their tests in ruleset/\n", shipped)
	}
	for _, name := range r.Kept {
		fmt.Fprintf(&b, "  kept  %s\n", name)
	}
	if agents := cfg.Remote.Secure; agents != nil {
		fmt.Fprintf(&b, "\nAgents connect to port %d.\n", agents.Port)
	}
	if url := apiURL(cfg); url != "" {
		fmt.Fprintf(&b, "\nThe API and the page listen on %s: %s\n", cfg.API.Address(), url)
	}
	b.WriteString(usersSummary(users))
	if r.Key != "" {
		fmt.Fprintf(&b, "\nNew key of cluster %s, shown only once (it is stored in etc/ossec.conf):\n\n  %s\n", c.Name, r.Key)
	}
	if r.Fingerprint != "" {
		fmt.Fprintf(&b, "\nSHA-256 fingerprint of the new certificate for agents, etc/sslmanager.cert:\n\n  %s\n", r.Fingerprint)
	}
	b.WriteString(mastersSummary(cfg))
	fmt.Fprintf(&b, "\nNext:\n  testudo node --home %s -t    check the configuration\n  testudo node --home %s       run the node\n", quoteArg(dir), quoteArg(dir))
	if c.Role == config.Master {
		fmt.Fprintf(&b, "\nFor each worker, on its machine (with the key in TESTUDO_KEY):\n"+
			"  testudo init --home DIR --role worker --name NAME --cluster %s --master ADDR --port %d\n", quoteArg(c.Name), c.Port)
	}
	return b.String()
}

// quoteArg quotes a word for a POSIX shell if necessary.
func quoteArg(word string) string {
	plain := func(r rune) bool {
		return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("/._-+:@%", r)
	}
	if word != "" && strings.IndexFunc(word, func(r rune) bool { return !plain(r) }) < 0 {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

package setupcmd

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/installation/config"
	"testudo/internal/ops/setup"
)

// initPortFlags are the flags of "testudo init" and "testudo join" for the node's ports.
type initPortFlags struct {
	Listen  string `placeholder:"ADDRESS" group:"Ports:" help:"IP address of all ports, also of the metrics. Default: all addresses, and loopback for the metrics."`
	Bind    string `placeholder:"ADDR" group:"Ports:" help:"Address of the cluster's port and the API, if it differs from --listen."`
	Port    int    `placeholder:"PORT" group:"Ports:" help:"Port of the cluster, 1025 to 65534. Default: 1516; a node that joins takes the master's, or a free one if that is in use."`
	Metrics string `placeholder:"HOST:PORT" group:"Ports:" help:"Listen address for metrics and health checks; off disables them. Default: 127.0.0.1:9616."`
	Enrol   int    `name:"enrol-port" default:"1515" placeholder:"PORT" group:"Ports:" help:"Port for agent enrolment; 0 disables it. Default: 1515."`
	Agents  *int   `name:"agent-port" placeholder:"PORT" group:"Ports:" help:"Port for agent connections; 0 disables it. Default: 1514, or a free one if the cluster is on loopback and --enrol-port isn't 1515."`
	API     *int   `name:"api-port" placeholder:"PORT" group:"Ports:" help:"Port of the HTTP API and the web UI; 0 disables them. Default: 55000, or a free one as for --agent-port. init --force adds the API to an existing home."`

	SyslogFrom []string `placeholder:"NETWORK" group:"Ports:" help:"Receive syslog over UDP and TCP from these addresses or networks, such as 192.0.2.0/24."`
	SyslogPort int      `placeholder:"PORT" group:"Ports:" help:"Port for syslog. Default: 514 for root, otherwise 5514."`
}

func (f *initPortFlags) checkPorts() error { return (*setup.Ports)(f).Check() }

// initSecretFlags are the flags of "testudo init" for the cluster's key and the enrolment
// password.
type initSecretFlags struct {
	Key          string `group:"Secrets:" help:"Key of the cluster: 32 letters and digits. Default: --key-file, else $$TESTUDO_KEY, else a new one with --masters. Otherwise a master has none, and admits only nodes that join. Other users can see --key in the list of processes."`
	KeyFile      string `placeholder:"FILE" group:"Secrets:" help:"Read the key from this file (- for standard input)."`
	Password     bool   `name:"enrol-password" group:"Secrets:" help:"Generate the password that agents need to enrol. This is the default."`
	PasswordFile string `name:"enrol-password-file" placeholder:"FILE" group:"Secrets:" help:"Take that password from this file (- for standard input), such as another node's etc/authd.pass."`
	Open         bool   `name:"open-enrolment" group:"Secrets:" help:"Require no password: anyone who reaches the node can enrol, read any group's files and replace a disconnected agent."`
}

func (f *initSecretFlags) checkSecrets() error {
	switch {
	case f.Key != "" && f.KeyFile != "":
		return errors.New("--key and --key-file can't be used together")
	case f.Password && f.PasswordFile != "":
		return errors.New("--enrol-password and --enrol-password-file can't be used together")
	case f.Open && (f.Password || f.PasswordFile != ""):
		return errors.New("--open-enrolment can't be used with --enrol-password or --enrol-password-file")
	case f.KeyFile == "-" && f.PasswordFile == "-":
		return errors.New("--key-file and --enrol-password-file can't both read standard input")
	}
	return nil
}

// initMastersFlags are the flags of "testudo init" for a cluster that elects its master.
type initMastersFlags struct {
	Masters        []string `placeholder:"NAME=ADDR" group:"For an elected master:" help:"The master-eligible nodes, separated by commas. ADDR is HOST or HOST:PORT. The one with --role master founds the cluster."`
	Witness        []string `placeholder:"NAME=ADDR" group:"For an elected master:" help:"A witness: it votes, but never becomes the master."`
	MastersKeyFile string   `placeholder:"FILE" group:"For an elected master:" help:"Copy etc/masters.key from this file. Default: a new one with --role master."`
}

// list returns the entries of --masters and --witness.
func (f *initMastersFlags) list() ([]config.MasterEntry, error) {
	if len(f.Masters) == 0 && (len(f.Witness) > 0 || f.MastersKeyFile != "") {
		return nil, errors.New("--witness and --masters-key-file need --masters")
	}
	list := make([]config.MasterEntry, 0, len(f.Masters)+len(f.Witness))
	for i, text := range slices.Concat(f.Masters, f.Witness) {
		name, address, ok := strings.Cut(text, "=")
		if !ok {
			return nil, fmt.Errorf("--masters and --witness take NAME=ADDR, not %.80q", text)
		}
		list = append(list, config.MasterEntry{Name: name, Address: address, Witness: i >= len(f.Masters)})
	}
	return list, nil
}

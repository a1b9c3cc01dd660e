package nodecmd

import (
	"fmt"
	"os"
	"slices"
	"syscall"

	"testudo/internal/cli/command"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/node/services"
	"testudo/internal/ops/localnode"
	"testudo/internal/ops/serve"
)

// clusterdName is the name of Wazuh's cluster daemon. Under this name the program uses
// that daemon's flags and exit codes (docs/reference/wazuh.md#running-as-wazuh-clusterd).
const clusterdName = home.Daemon

// DaemonNames lists the names of the Wazuh daemons that this program can replace.
// Invoked under any of them, it starts the whole node: Wazuh's control script starts
// its daemons one by one, and the first one that Testudo replaces has to do the work of
// the others too.
var DaemonNames = []string{
	clusterdName,
	home.DatabaseDaemon,
	home.EnrolmentDaemon,
	home.ListenerDaemon,
	home.AnalysisDaemon,
	home.MonitorDaemon,
	home.MailDaemon,
	home.IntegrationDaemon,
	home.SyslogOutputDaemon,
	home.AgentlessDaemon,
	home.APIDaemon,
}

// Clusterd defines the flags of wazuh-clusterd for the kong parser.
type Clusterd struct {
	Foreground bool   `short:"f" help:"Run in the foreground and log to standard error, too."`
	Debug      int    `short:"d" type:"counter" help:"Log more; twice, even more."`
	Version    bool   `short:"V" help:"Print the version."`
	Root       bool   `short:"r" help:"Stay root instead of becoming the user wazuh."`
	Test       bool   `short:"t" help:"Check the configuration."`
	Conf       string `short:"c" placeholder:"FILE" help:"Read this file instead of etc/ossec.conf."`
	SSL        bool   `name:"ssl" hidden:""`
}

// RunClusterd runs the node as the Wazuh daemon with the given name.
func RunClusterd(e *command.Env, name string, c Clusterd) error {
	dir, err := command.HomeFlag{}.Locate(c.Conf)
	if err != nil {
		return err
	}
	conf, err := command.AbsolutePath(c.Conf)
	if err != nil {
		return err
	}

	// As a replacement for wazuh-clusterd, assume by default that Wazuh's other
	// daemons, such as wazuh-db, still provide their services.
	options := config.LoadOptions{Home: dir, External: config.MainServices(), AsClusterd: true}
	startsNode := (c.Foreground || e.Daemon != nil) && !c.Test
	warnings, err := localnode.Recover(options, startsNode && conf == "")
	if err != nil {
		return err
	}
	options.ConfFile = conf
	cfg, problems := config.Load(options)

	service, ok := config.ServiceOf(name)
	isMinor := ok && !service.IsMain()
	var replaced bool
	if isMinor {
		replaced = cfg.Runs(service)
	} else {
		replaced = slices.Contains(services.NewPlan(cfg).Daemons(), name)
	}
	_, running := home.LockHolder(dir)
	n := &serve.Node{
		Console:     console{e},
		IsDaemon:    e.Daemon != nil,
		Config:      cfg,
		Problems:    slices.Concat(warnings, problems),
		Debug:       c.Debug,
		StayRoot:    c.Root,
		AsClusterd:  true,
		LogToStderr: c.Foreground,
	}
	switch {
	case config.HasErrors(problems):
		return refuse(e, n)
	case name != clusterdName && (cfg.Cluster.Disabled || !replaced):
		return fmt.Errorf("the node doesn't do the work of %s; "+
			"enable the cluster and set the service to embedded in %s, or restore Wazuh's program",
			name, layout.Settings)
	case cfg.Cluster.Disabled:
		return nil
	case c.Test && name != clusterdName: // wazuh-control tests every daemon; print the warnings only for wazuh-clusterd
		return nil
	case c.Test:
		return reportProblems(e, n)
	case isMinor && running: // the node is already up; this service has no pid file only because it is idle
		return nil
	case !c.Foreground && e.Daemon == nil:
		return e.BecomeDaemon()
	case c.Foreground:
		fmt.Fprintf(e.Out, "%s runs in the foreground (pid: %d)\n", name, os.Getpid())
	}
	err = run(e, n)
	if s := e.Signal(); s == syscall.SIGTERM && err == nil {
		return command.EndBySignal(s)
	}
	return err
}

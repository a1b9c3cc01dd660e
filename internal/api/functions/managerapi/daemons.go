package managerapi

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/dotted"
)

// daemonNames lists all Wazuh daemons in the order in which get_status reports them.
var daemonNames = []string{
	"wazuh-agentlessd", "wazuh-analysisd", "wazuh-authd", "wazuh-csyslogd", "wazuh-dbd", "wazuh-monitord",
	"wazuh-execd", "wazuh-integratord", "wazuh-logcollector", "wazuh-maild", "wazuh-remoted", "wazuh-reportd",
	"wazuh-syscheckd", "wazuh-clusterd", "wazuh-modulesd", "wazuh-db", "wazuh-apid",
}

// Daemon states, as get_status reports them.
const (
	Running    = "running"
	Stopped    = "stopped"
	Failed     = "failed"
	Starting   = "starting"
	Restarting = "restarting"
)

const (
	restartMark = ".restart"
	maxRunFiles = 10_000
)

// Daemons derives the state of each Wazuh daemon from its files in var/run
// (docs/internals/functions.md#daemon-states). It implements dapi.Daemons.
type Daemons struct {
	Dir      string                   // the installation directory
	Embedded []string                 // daemons that this process replaces; they count as running
	Starting func(daemon string) bool // reports whether an embedded daemon is still starting; may be nil
	StandIns []string                 // daemons that don't run, although this process wrote pid files for them
	Proc     string                   // mount point of procfs; defaults to /proc

	// ExecServed reports whether a process serves the socket for active responses. That reveals
	// "testudo execd", which writes no pid file. It may be nil.
	ExecServed func() bool
	// Changed returns the state of a daemon whose service a change of settings has started or
	// stopped, and "" for the others. It may be nil.
	Changed func(daemon string) string
}

// State returns the state of one daemon, or Stopped if var/run cannot be read.
func (d Daemons) State(name string) string {
	if state := d.own(name); state != "" {
		return state
	}
	files, err := d.files()
	if err != nil {
		return Stopped
	}
	return d.state(name, files)
}

// Installed reports whether the daemon's executable exists in the bin directory.
func (d Daemons) Installed(name string) bool {
	info, err := os.Stat(filepath.Join(d.Dir, "bin", name))
	return err == nil && info.Mode().IsRegular()
}

// All returns the states of all daemons. It fails with errcode.ProcessUnknown if procfs
// is not available.
func (d Daemons) All() (states []State, err error) {
	if _, err := os.Stat(d.proc()); err != nil {
		return nil, errcode.Wrap(errcode.ProcessUnknown, nil, err)
	}
	files, err := d.files()
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, name := range daemonNames {
		s := State{name, d.own(name)}
		if s.State == "" {
			s.State = d.state(name, files)
		}
		states = append(states, s)
	}
	return states, nil
}

// own returns the state of a daemon that this process answers for, or else "".
func (d Daemons) own(name string) string {
	switch {
	case d.Changed != nil && d.Changed(name) != "":
		return d.Changed(name)
	case !slices.Contains(d.Embedded, name):
		return ""
	case d.Starting != nil && d.Starting(name):
		return Starting
	}
	return Running
}

// State pairs a daemon's name with its state.
type State struct{ Daemon, State string }

// files returns the set of file names in var/run.
func (d Daemons) files() (map[string]bool, error) {
	dir, err := os.Open(filepath.Join(d.Dir, layout.RunDir))
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	names, err := dir.Readdirnames(maxRunFiles)
	files := make(map[string]bool, len(names))
	for _, name := range names {
		files[name] = true
	}
	if len(files) > 0 {
		return files, nil
	}
	return files, ignoreEOF(err)
}

func (d Daemons) state(name string, files map[string]bool) string {
	if name == executorDaemon && d.hasSeparateExecd(files) {
		return Running
	}
	return d.recordedState(name, files)
}

// hasSeparateExecd reports whether "testudo execd" runs the active responses.
func (d Daemons) hasSeparateExecd(files map[string]bool) bool {
	if d.ExecServed == nil || slices.Contains(d.Embedded, executorDaemon) {
		return false
	}
	state := d.recordedState(executorDaemon, files)
	return (state == Stopped || state == Failed) && d.ExecServed()
}

// recordedState returns a daemon's state according to the files in var/run.
func (d Daemons) recordedState(name string, files map[string]bool) string {
	switch {
	case files[name+".failed"]:
		return Failed
	case files[restartMark]:
		return Restarting
	case files[name+".start"]:
		return Starting
	}
	state := Stopped
	for file := range files {
		pid, ok := pidOf(file, name)
		if !ok || pid == os.Getpid() && slices.Contains(d.StandIns, name) {
			continue
		}
		if _, err := os.Stat(filepath.Join(d.proc(), strconv.Itoa(pid))); err == nil {
			return Running
		}
		state = Failed
	}
	return state
}

// pidOf extracts the process ID from a file name of the form DAEMON-PID.pid.
func pidOf(file, daemon string) (pid int, ok bool) {
	text, ok := strings.CutPrefix(file, daemon+"-")
	if !ok {
		return 0, false
	}
	if text, ok = strings.CutSuffix(text, ".pid"); !ok || !dotted.IsDigits(text) {
		return 0, false
	}
	pid, err := strconv.Atoi(text)
	return pid, err == nil
}

func (d Daemons) proc() string {
	if d.Proc != "" {
		return d.Proc
	}
	return "/proc"
}

func (a *API) status(_ context.Context, c *dapi.Call, _ noArgs) (result.Result, error) {
	r := a.newNodeResult("Processes status was successfully read", "Could not read basic information", "Could not read processes status")
	return a.runIfPermitted(c, "read", r, func() error {
		states, err := a.daemons.All()
		if err != nil {
			return err
		}
		var item result.Object
		for _, s := range states {
			if s.Daemon == "wazuh-dbd" && s.State == Stopped && !a.cfg.Release.Get().HasDatabaseOutput() {
				continue
			}
			if err := item.Set(s.Daemon, s.State); err != nil {
				return err
			}
		}
		return r.Add(item)
	})
}

package agentsetup

import (
	_ "embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/sorted"
)

// This file has the host's own part, which turns on the logs that the rules need (docs/detect.md).

var (
	//go:embed host.tmpl
	hostCommands string
	//go:embed host/audit.rules
	auditRules string
	//go:embed host/windows.ps1
	auditPolicy string
	//go:embed host/sysmon.xml
	sysmonConfig string
)

// hostKinds maps each of Systems that has a host's part to the name of its templates.
var hostKinds = map[string]string{"debian": "linux", "rpm": "linux", "windows": "windows"}

// hostValues holds the values in host.tmpl.
type hostValues struct {
	AuditRules, AuditPolicy, Sysmon string

	IsFile bool // the script reads its configuration from a file beside it
}

func newHostValues() hostValues {
	// augenrules joins files as they are, and the user's last one may lack its final line break.
	return hostValues{AuditRules: "\n" + auditRules, AuditPolicy: auditPolicy, Sysmon: sysmonConfig}
}

// HasHostPart reports whether there are commands that turn on the logs of a system.
func HasHostPart(system string) bool { return hostKinds[system] != "" }

// HostCommands returns the lines that turn on a host's logs, or "" if the system has none.
func HostCommands(system string) (string, error) {
	if !HasHostPart(system) {
		return "", nil
	}
	return render("host "+hostKinds[system], newHostValues())
}

// CommandsWithHost returns Commands, followed by the host's part. A failure of that part only prints a
// warning, so that a script's exit code still says whether the agent is installed.
func (s *Setup) CommandsWithHost(system string) (string, error) {
	agent, err := s.Commands(system)
	if err != nil || !HasHostPart(system) {
		return agent, err
	}
	host, err := render("then "+hostKinds[system], newHostValues())
	return agent + "\n" + host, err
}

// hostFiles returns the script and the configuration of each system, by their file names.
func hostFiles(systems []string) (files map[string]string, err error) {
	values := newHostValues()
	values.IsFile = true
	files = map[string]string{}
	for _, system := range systems {
		switch hostKinds[system] {
		case "linux":
			files["testudo.rules"] = values.AuditRules
			files["linux.sh"], err = render("linux script", values)
		case "windows":
			files["sysmon.xml"] = values.Sysmon
			files["windows.ps1"], err = render("windows script", values)
		}
		if err != nil {
			return nil, err
		}
	}
	return files, nil
}

// SaveHostFiles writes the host's part for some systems into dir, and returns the files' paths. It
// writes nothing if one of the files exists with another content, which may be the user's edit.
func SaveHostFiles(dir string, systems []string) (paths []string, _ error) {
	files, err := hostFiles(systems)
	if err != nil {
		return nil, err
	}
	for _, name := range sorted.Keys(files) {
		path := filepath.Join(dir, name)
		present, err := os.ReadFile(path)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		if err == nil && string(present) != files[name] {
			return nil, fmt.Errorf("%s exists with another content; remove it, or choose another directory", path)
		}
		paths = append(paths, path)
	}

	if err := fileowner.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	for _, path := range paths {
		if err := fileowner.WriteFile(path, []byte(files[filepath.Base(path)]), 0o644); err != nil {
			return nil, err
		}
	}
	return paths, nil
}

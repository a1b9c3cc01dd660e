package agentsetup

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

var exampleSetup = Setup{Variables: []string{"WAZUH_MANAGER=192.0.2.1"}, Password: "made-up-password"}

// The stand-ins for a shell's programs fail if their arguments contain $FAIL.
const shellStandIns = `
	run() { case "$*" in *"$FAIL"*) return 1;; esac; }
	curl() { run curl "$@"; }
	sudo() { run "$@"; }
	dpkg() { :; }
	rpm() { return 1; }
`

func TestCommands_AnyFailedStepFailsTheShell(t *testing.T) {
	for system, installer := range map[string]string{"debian": "apt-get install", "rpm": "rpm -i", "macos": "installer -pkg"} {
		script, err := exampleSetup.CommandsWithHost(system)
		check.Must(t, err)
		script = strings.ReplaceAll(script, "/tmp/wazuh_envs", filepath.Join(t.TempDir(), "wazuh_envs"))
		for _, step := range []string{"curl", installer, "retry_interval", "queue_size", "authd.pass", "no step"} {
			cmd := exec.CommandContext(t.Context(), "sh")
			cmd.Env = append(os.Environ(), "FAIL="+step)
			cmd.Stdin = strings.NewReader(shellStandIns + script)
			if output, err := cmd.CombinedOutput(); (err == nil) != (step == "no step") {
				t.Errorf("%s, where %s fails: got %v and:\n%s", system, step, err, output)
			}
		}
	}
}

// windowsAgent creates an agent's files. It returns the stand-ins that point to them, and the path of ossec.conf.
func windowsAgent(t *testing.T) (standIns, conf string) {
	dir := t.TempDir()
	conf = filepath.Join(dir, "ossec.conf")
	check.Must(t, os.WriteFile(conf, []byte("<server></server><localfile></localfile>"), 0o600))
	check.Must(t, os.WriteFile(filepath.Join(dir, "local_internal_options.conf"), nil, 0o600))
	return "${env:ProgramFiles(x86)} = '" + dir + "/'\n", conf
}

func TestCommands_Windows(t *testing.T) {
	need.PowerShell.Require(t)
	script, err := exampleSetup.CommandsWithHost("windows")
	check.Must(t, err)
	script = strings.ReplaceAll(script, `\ossec-agent\`, "") // .NET takes a backslash for a letter on Linux
	for _, tc := range []struct{ name, machine, says string }{
		{"installed twice", "", ""},
		{"wants a reboot", "$machine.InstallerCode = 3010", ""},
		{"installer fails", "$machine.InstallerCode = 1603", "failed with the code 1603"},
		{"download fails", "function Invoke-WebRequest { Write-Error 'no route' }", "no route"},
		{"service fails", "function Start-Service { Write-Error 'no service' }", "no service"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			standIns, conf := windowsAgent(t)
			text := standIns + tc.machine + "\n" + script + script
			saved := filepath.Join(t.TempDir(), "setup.ps1")
			check.Must(t, os.WriteFile(saved, []byte(withStandIns(t, text)), 0o600))
			piped := powerShell(t, "-Command", "-")
			piped.Stdin = strings.NewReader(withStandIns(t, text))
			for _, cmd := range []*exec.Cmd{piped, powerShell(t, "-File", saved)} {
				output, err := cmd.CombinedOutput()
				isInstalled := tc.says == ""
				hasSysmon := strings.Contains(string(output), "Sysmon runs with")
				if (err == nil) != isInstalled || hasSysmon != isInstalled || !strings.Contains(string(output), tc.says) {
					t.Errorf("%v: got %v and:\n%s", cmd.Args, err, output)
				}
			}
			got, err := os.ReadFile(conf)
			check.Must(t, err)
			want := "<server><retry_interval>1</retry_interval></server><localfile>" + SendBacklog + "</localfile>"
			if tc.says == "" && string(got) != want {
				t.Errorf("ossec.conf is %s", got)
			}
		})
	}
}

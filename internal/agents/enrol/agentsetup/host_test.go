package agentsetup

import (
	"encoding/xml"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

// A tab starts a shell's completion, Windows PowerShell reads a file in the host's code page, and
// some lines would end the quoted text.
func TestHostFiles_SurviveAPaste(t *testing.T) {
	unsafe := regexp.MustCompile(`(?m)[^\n -~]|^'@|^RULES$|^TESTUDO$|'testudo [a-z]`)
	files, err := hostFiles(Systems)
	check.Must(t, err)
	for name, text := range files {
		if found := unsafe.FindString(text); found != "" || !strings.HasSuffix(text, "\n") {
			t.Errorf("%s has %q, or lacks its last line break", name, found)
		}
	}
	check.Must(t, xml.Unmarshal([]byte(sysmonConfig), new(struct{})))
}

func withStandIns(t *testing.T, text string) string {
	standIns, err := os.ReadFile("testdata/windows.ps1")
	check.Must(t, err)
	return string(standIns) + text
}

func powerShell(t *testing.T, arguments ...string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), need.PowerShell.Require(t), append([]string{"-NoProfile"}, arguments...)...)
	dir := t.TempDir()
	cmd.Env = append(os.Environ(), "ProgramW6432="+dir, "HOME="+dir, "POWERSHELL_TELEMETRY_OPTOUT=1", "POWERSHELL_UPDATECHECK=Off", "TERM=dumb")
	return cmd
}

// pipeToPowerShell runs a text after the stand-ins, and returns the calls that they saw and all output.
func pipeToPowerShell(t *testing.T, text string) (calls, output string) {
	cmd := powerShell(t, "-Command", "-")
	cmd.Stdin = strings.NewReader(withStandIns(t, text))
	printed, _ := cmd.CombinedOutput() // the callers judge the output
	for _, call := range regexp.MustCompile(`call: (.*)`).FindAllStringSubmatch(string(printed), -1) {
		calls += call[1] + "; "
	}
	return calls, string(printed)
}

func TestHostCommands_Windows(t *testing.T) {
	need.PowerShell.Require(t)
	printed, err := HostCommands("windows")
	check.Must(t, err)
	afterAgent, err := render("then windows", newHostValues())
	check.Must(t, err)
	dir := t.TempDir()
	_, err = SaveHostFiles(dir, []string{"windows"})
	check.Must(t, err)

	const (
		installs = "-accepteula -i; restart; "
		hasOwn   = "$machine.Service = 'C:\\Windows\\Sysmon64.exe'; $machine.Rules = 7\n"
	)
	for _, tc := range []struct{ name, text, calls, says string }{
		{"twice", printed + printed, installs + "-c; ", "Sysmon runs with"},
		{"after the agent", afterAgent, installs, "Sysmon runs with"},
		{"saved", "& '" + filepath.Join(dir, "windows.ps1") + "'\n", installs, "Sysmon runs with"},
		{"older", printed + "$machine.Minor = 14\n" + printed, installs + "-u; " + installs, ""},
		{"own configuration", hasOwn + printed, "", "stays as it is"},
		{"configured since", printed + hasOwn + printed, installs, "stays as it is"},
		{"renamed", "$machine.HasChannel = $true\n" + printed, "", "stays as it is"},
		{"replaced on request", hasOwn + "$env:TESTUDO_REPLACE_SYSMON = 'yes'\n" + printed, "-c; ", "Sysmon runs with"},
		{"damaged", "$machine.Status = 'HashMismatch'\n" + printed, "", "no valid signature"},
		{"other signer", "$machine.Signer = 'O=Microsoft Corporation Fans'\n" + afterAgent, "", "not fully set up"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			calls, output := pipeToPowerShell(t, tc.text)
			if calls != tc.calls || !strings.Contains(output, tc.says) {
				t.Errorf("got the calls %q, want %q and the text %q in:\n%s", calls, tc.calls, tc.says, output)
			}
		})
	}
}

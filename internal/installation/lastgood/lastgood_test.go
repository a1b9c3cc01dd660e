package lastgood

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
)

var goodTexts = map[string]string{
	config.ConfPath: `<ossec_config><cluster><node_name>a</node_name><node_type>master</node_type>
<key>0123456789abcdef0123456789abcdef</key><nodes><node>192.0.2.1</node></nodes></cluster></ossec_config>`,
	config.OptionsPath:          "wazuh_clusterd.debug=1\n",
	config.OwnJSONPath:          `{"intervals": {"worker": {"sync_integrity": 1}}}`,
	config.APIConfPath:          "port: 55001\n",
	layout.LocalInternalOptions: "wazuh_clusterd.debug=2\n",
	layout.Settings:             "log:\n  format: json\n",
	layout.Overrides:            "alerts.log_alert_level: 5\n",
}

// newHome returns the settings of a home in which a node has run.
func newHome(t *testing.T) *config.Config {
	dir := t.TempDir()
	check.Must(t, os.MkdirAll(filepath.Join(dir, layout.DatabaseDir), 0o750))
	for name, text := range goodTexts {
		write(t, dir, name, text)
	}
	cfg, problems := config.Load(config.LoadOptions{Home: dir})
	check.Must(t, config.Error(problems))
	check.Must(t, Update(dir, func(s *Saved) { s.Proven = Read(cfg) })) // as Testudo 0.3 saved it
	return cfg
}

func write(t *testing.T, dir, name, text string) {
	path := filepath.Join(dir, name)
	check.Must(t, os.MkdirAll(filepath.Dir(path), 0o750))
	check.Must(t, os.WriteFile(path, []byte(text), 0o640))
}

func substitute(dir string) (*config.Config, error) {
	o := config.LoadOptions{Home: dir}
	loaded, problems := config.Load(o)
	return Substitute(o, loaded, problems)
}

func TestSubstitute_EachEmptiedFile(t *testing.T) {
	want := newHome(t)
	for _, name := range paths {
		for _, text := range []string{"", " \r\n\t", "\x00\x00\x00", "\ufeff", "deleted"} {
			write(t, want.Home, name, text)
			if text == "deleted" {
				check.Must(t, os.Remove(filepath.Join(want.Home, name)))
			}
			got, cause := substitute(want.Home)
			if text == "deleted" && name != config.ConfPath && name != layout.Settings {
				if cause != nil {
					t.Errorf("the optional %s can't be deleted: %v", name, cause)
				}
			} else if got == nil || !strings.Contains(cause.Error(), name) || len(want.Changes(got)) > 0 || got.ServesAPI() != want.ServesAPI() {
				t.Errorf("%s as %q doesn't give the last good settings; the cause is %v", name, text, cause)
			}
		}
		write(t, want.Home, name, goodTexts[name])
	}
	if got, cause := substitute(want.Home); got != nil || cause != nil {
		t.Errorf("good files are replaced, because of %v", cause)
	}
}

func TestSubstitute_KeepsChangesThatAwaitARestart(t *testing.T) {
	cfg := newHome(t)
	write(t, cfg.Home, layout.Overrides, "alerts.log_alert_level: 9\n")
	check.Must(t, Update(cfg.Home, func(s *Saved) { s.Accepted = Read(cfg) }))
	for _, text := range []string{"<ossec_config><global>", "<ossec_config></ossec_config>"} {
		write(t, cfg.Home, config.ConfPath, text)
		if got, cause := substitute(cfg.Home); got == nil || got.Analysis.LogAlertLevel != 9 {
			t.Errorf("%q doesn't give the accepted settings; the cause is %v", text, cause)
		}
	}
}

func TestSubstitute_NeverMakesAWorkerTheMaster(t *testing.T) {
	dir := newHome(t).Home
	write(t, dir, config.ConfPath, strings.Replace(goodTexts[config.ConfPath], "master", "worker", 1))
	write(t, dir, layout.Settings, "nonsense: 1")
	if got, _ := substitute(dir); got != nil {
		t.Errorf("the node would start as %s", got.Cluster.Role)
	}
}

func TestAcceptEmptied(t *testing.T) {
	cfg := newHome(t)
	write(t, cfg.Home, config.ConfPath, "")
	write(t, cfg.Home, layout.Overrides, "")
	write(t, cfg.Home, layout.Settings, "# All defaults.\n")
	accepted, err := Read(cfg).AcceptEmptied(cfg.Home)
	check.Must(t, err)
	left := Read(cfg).Emptied(cfg.Home)
	if !slices.Equal(accepted, []string{layout.Overrides}) || !slices.Equal(left, []string{config.ConfPath}) {
		t.Errorf("accepted %q, and left %q", accepted, left)
	}
}

func TestParse_FileIsSavedMeanwhile(t *testing.T) {
	cfg := newHome(t)
	whole := Read(cfg)
	write(t, cfg.Home, layout.Settings, "")
	empty := Read(cfg)
	if next, problems := whole.Parse(cfg); config.HasErrors(problems) || cfg.Changes(next) != nil {
		t.Errorf("the whole file changes %q: %v", cfg.Changes(next), problems)
	}
	write(t, cfg.Home, layout.Settings, goodTexts[layout.Settings])
	if _, problems := empty.Parse(cfg); !config.HasErrors(problems) {
		t.Error("the empty file is accepted")
	}
}

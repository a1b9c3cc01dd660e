package filecheck

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/installation/config"
	"testudo/internal/testkit/check"
)

func TestRuleset_ChecksTheGivenShippedFiles(t *testing.T) {
	const good, broken = `<group name="a,"><rule id="1" level="3"><match>x</match><description>d</description></rule></group>`, "<group><rule></group>"
	dir := t.TempDir()
	for file, text := range map[string]string{
		config.ConfPath: `<ossec_config><cluster><key>0123456789abcdef0123456789abcdef</key><nodes><node>192.0.2.1</node></nodes></cluster>
<ruleset><decoder_dir>etc/decoders</decoder_dir><rule_dir>ruleset/rules</rule_dir><rule_dir>etc/rules</rule_dir></ruleset></ossec_config>`,
		"etc/decoders/d.xml":    `<decoder name="d"><program_name>d</program_name></decoder><decoder name="e"><prematch>e</prematch></decoder>`,
		"etc/rules/0-held.xml":  broken,
		"ruleset/rules/old.xml": broken,
	} {
		check.Must(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, file)), 0o750), os.WriteFile(filepath.Join(dir, file), []byte(text), 0o640))
	}
	cfg, problems := config.Load(config.LoadOptions{Home: dir})
	none := func(string) ([]byte, bool) { return nil, false }
	check.Must(t, config.Error(problems), Ruleset(cfg, map[string][]byte{"ruleset/rules/new.xml": []byte(good)}, none))
	if err := Ruleset(cfg, map[string][]byte{"ruleset/rules/new.xml": []byte(broken)}, none); err == nil || !strings.Contains(err.Error(), "ruleset/rules/new.xml") {
		t.Errorf("a broken file behind one that is held back gives %v", err)
	}
}

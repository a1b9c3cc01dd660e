package managerapi

import (
	"strings"
	"testing"

	"testudo/internal/installation/config"
)

func TestConf_HiddenKey(t *testing.T) {
	key, _ := keyOf(conf("w3"))
	inUse := strings.Repeat("u", 32) // the running key differs from the one in the file
	stored := conf("w3") + "\n<!-- was " + inUse + " -->\n<!-- *** -->\n<ossec_config><sca><key>" + key + "</key></sca></ossec_config>\n"
	h := newFixture(t)
	h.serve(comSocket, always(`{"error": 0}`))
	h.build(Config{Key: config.Secret(inUse), HideKey: true})
	for _, file := range []string{"<broken>" + stored, strings.ReplaceAll(stored, "cluster>", "clusters>"), stored} {
		h.write(config.ConfPath, file)
		for _, args := range []string{`{}`, `{"raw": true}`, `{"section": "cluster", "field": "key"}`} {
			got := string(h.call("wazuh.manager.read_ossec_conf", args).JSON())
			if strings.Contains(got, key) || strings.Contains(got, inUse) || file == stored && !strings.Contains(got, keyMask) {
				t.Errorf("%s: %s", args, got)
			}
		}
	}
	// These lines are not strict XML, but the node can read them, so an upload may
	// contain them.
	const added = "<!-- -- a & b -- -->\n<ossec_config><localfile><command>df 2>&1</command></localfile></ossec_config>"
	masked := strings.NewReplacer(key, keyMask, inUse, keyMask).Replace(stored)
	if got := h.items(h.update(masked + added)); got != `["w3"]` || h.read(config.ConfPath) != stored+added {
		t.Errorf("%s: %s", got, h.read(config.ConfPath))
	}
}

//go:build interop

package interop

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/unixsock"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

// A Wazuh agent takes a package from a worker in chunks of the largest size. It confirms the
// package's sum, and then refuses to install it, because the package has no signature.
func TestUpgrade(t *testing.T) {
	need.Reference.Require(t)
	t.Parallel()
	c := newManager(t, ours, ours)
	c.explain(explanation{"our worker", `WARNING: .*Can't upgrade an agent`, "the package has no signature"})
	w := c.workers[0]
	w.replace("etc/ossec.conf", "</cluster>", "</cluster><agent-upgrade><chunk_size>32768</chunk_size></agent-upgrade>")
	w.write("var/own.wpk", strings.Repeat("wpk \x00\xff", 20000))
	c.startManager()
	a := c.newAgent("real")
	a.write("etc/ossec.conf", fmt.Sprintf(upgradeSettings, w.agentPort), 0o640)
	a.write("etc/local_internal_options.conf", "wazuh_modules.task_nice=0\n", 0o640)
	a.write(keysFile, moduleAgentKeys(), 0o640)
	a.run("modules", a.home)

	ask := func(command string) string {
		request := fmt.Appendf(nil, `{"command":%q,"parameters":{"agents":[1],"file_path":"var/own.wpk"}}`, command)
		reply, err := unixsock.Ask(t.Context(), filepath.Join(w.home, layout.UpgradeSocket), unixsock.Limits{}, request)
		return fmt.Sprint(string(reply), err)
	}
	check.Within(t, agentTimeout, func() string {
		result := ask("upgrade_result")
		if strings.Contains(result, "Send upgrade command error") {
			return ""
		}
		started := ask("upgrade_custom")
		<-time.After(2 * time.Second) // pause before retrying: an agent refuses upgrades in its first 30 seconds
		return result + started
	})
	w.waitFor(0, `Could not verify signature`)
}

const upgradeSettings = `<ossec_config>
  <client>
    <server><address>127.0.0.1</address><port>%d</port><protocol>tcp</protocol></server>
    <notify_time>2</notify_time>
    <auto_restart>no</auto_restart>
    <enrollment><enabled>no</enabled></enrollment>
  </client>
  <syscheck><disabled>yes</disabled></syscheck>
  <rootcheck><disabled>yes</disabled></rootcheck>
  <active-response><disabled>no</disabled></active-response>
</ossec_config>
`

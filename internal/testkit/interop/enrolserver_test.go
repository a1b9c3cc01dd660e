//go:build interop

package interop

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"

	"testudo/internal/testkit/freeport"
	"testudo/internal/testkit/need"
)

// authSection is the <auth> configuration for a Wazuh installation. It is close to
// Wazuh's default.
const authSection = `
<ossec_config>
  <auth>
    <disabled>no</disabled>
    <port>%d</port>
    <force>
      <enabled>yes</enabled>
      <key_mismatch>yes</key_mismatch>
      <disconnected_time enabled="yes">1h</disconnected_time>
      <after_registration_time>1h</after_registration_time>
    </force>
    <purge>yes</purge>
    <ssl_manager_cert>etc/sslmanager.cert</ssl_manager_cert>
    <ssl_manager_key>etc/sslmanager.key</ssl_manager_key>
  </auth>
</ossec_config>
`

// addAuth picks an enrolment port and appends authSection to the node's ossec.conf. It confirms open
// enrolment, for a Testudo node that takes the home over.
func (n *node) addAuth() error {
	n.enrolPort = freeport.New(n.cluster.t)
	for file, text := range map[string]string{
		"etc/ossec.conf":                  fmt.Sprintf(authSection, n.enrolPort),
		"etc/local_internal_options.conf": "auth.open_enrolment=1\n",
	} {
		f, err := os.OpenFile(filepath.Join(n.home, file), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
		if err != nil {
			return err
		}
		_, err = f.WriteString(text)
		if err := errors.Join(err, f.Close()); err != nil {
			return err
		}
	}
	return nil
}

// enrolAddress returns the address of the node's enrolment port.
func (n *node) enrolAddress() string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(n.enrolPort)) }

// enrolledBy returns the implementation of the node's enrolment server.
func (n *node) enrolledBy() impl {
	if n.impl == ours && !n.isExternal() && !n.isInstalled() {
		return ours
	}
	return theirs
}

// startEnrolment starts wazuh-authd beside each node that needs it, and waits until all
// enrolment ports accept connections.
func (c *cluster) startEnrolment() {
	c.t.Helper()
	for _, n := range c.nodes() {
		if n.enrolledBy() == theirs {
			n.startAuthd()
		}
	}
	for _, n := range c.nodes() {
		n.waitForPort(n.enrolPort)
	}
}

func (n *node) startAuthd() {
	n.cluster.t.Helper()
	n.stopAuthd = n.startDaemon("authd", strconv.Itoa(n.enrolPort), "-d")
}

// needEnrolment skips the test if Wazuh's enrolment programs are missing from the
// reference directory.
func (c *cluster) needEnrolment() {
	c.t.Helper()
	if !c.offers("authd") || !c.offers("agent-auth") {
		need.Reference.Skip(c.t, "the reference has no authd and no agent-auth")
	}
}

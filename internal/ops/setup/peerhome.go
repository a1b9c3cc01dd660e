package setup

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"testudo/internal/feature/mounted"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
)

// ipv6Overrides is the overrides.yaml for a home that was made for IPv4 alone.
const ipv6Overrides = `# A container's ports take IPv4 and IPv6.
remote.secure.ipv6: "yes"
auth.ipv6: "yes"
api.host: "::"
`

// completeHome fits an existing home to its container. A failure doesn't keep the node from
// starting, because a node must start on a full volume too.
func (p *Peer) completeHome() {
	cfg, problems := config.Load(config.LoadOptions{Home: p.Dir})
	if config.HasErrors(problems) {
		return // the node reports them
	}
	if err := p.allowIPv6(cfg); err != nil {
		p.Notice(fmt.Sprintf("The ports for agents and the API take only IPv4: %s.", err))
	}
	if err := p.installCertificate(cfg); err != nil {
		p.Notice(fmt.Sprintf("Can't use the mounted %s and %s for the API: %s.", mounted.CertificateFile, mounted.KeyFile, err))
	}
}

// allowIPv6 opens the ports of a restored home, or one of Testudo 0.3, to IPv6. Mounted settings
// can't do that, because each node has its own addresses.
func (p *Peer) allowIPv6(cfg *config.Config) error {
	agents := cfg.Remote.Secure
	hasDefaults := agents != nil && !agents.IPv6 && !agents.LocalIP.IsValid() && cfg.Auth.Present && cfg.API.Host == "0.0.0.0"
	if !hasDefaults {
		return nil
	}
	if _, err := os.Stat(filepath.Join(p.Dir, layout.Overrides)); err == nil {
		return fmt.Errorf("set remote.secure.ipv6, auth.ipv6 and api.host in %s", layout.Overrides)
	}
	return p.write(layout.Overrides, []byte(ipv6Overrides))
}

// installCertificate copies a mounted certificate and its key to the API's files. With one
// certificate on all nodes, clients can verify the service in front of them.
func (p *Peer) installCertificate(cfg *config.Config) error {
	certificate, err := os.ReadFile(filepath.Join(p.Mounted.Secrets, mounted.CertificateFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	files, err := p.Mounted.Read()
	if err != nil {
		return err
	}
	if files.IsCredential(mounted.KeyFile) {
		return nil // it has another purpose, and plain workers get it
	}
	key, err := os.ReadFile(filepath.Join(p.Mounted.Secrets, mounted.KeyFile))
	if err != nil {
		return err
	}
	if _, err := tls.X509KeyPair(certificate, key); err != nil {
		return err
	}
	inHome := func(file string) string { return filepath.Join(config.APITLSDir, filepath.Base(file)) }
	if err := p.write(inHome(cfg.API.HTTPS.Key), key); err != nil {
		return err
	}
	return p.write(inHome(cfg.API.HTTPS.Certificate), certificate)
}

// write gives a file of the home this content, unless it has it already.
func (p *Peer) write(name string, content []byte) error {
	root, err := home.Open(p.Dir)
	if err != nil {
		return err
	}
	defer root.Close()
	if present, _ := root.ReadFile(name); string(present) == string(content) {
		return nil
	}
	return atomicfile.Write(root, name, content, atomicfile.Options{Mode: 0o640, Sync: true})
}

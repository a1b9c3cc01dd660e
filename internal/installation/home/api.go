package home

import (
	"bytes"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path"
	"path/filepath"
	"slices"
	"text/template"

	"testudo/internal/installation/certificate"
	"testudo/internal/installation/config"
	"testudo/internal/platform/confine"
)

// apiLayout returns the directories that only a node with the HTTP API needs.
func apiLayout() []directory { return []directory{{config.APITLSDir, 0o770, false}} }

// MakeAPIDirectories creates the missing directories of the HTTP API, as far as
// permissions allow. It ignores errors, like MakeWorkDirectories.
func MakeAPIDirectories(dir string) {
	root, err := Open(dir)
	if err != nil {
		return
	}
	defer root.Close()
	_, _ = makeDirectories(root, apiLayout())
}

// apiHostFor returns the address for the API of an existing home: bind if that is a
// specific address, and otherwise the address of the cluster's port.
func apiHostFor(dir, bind string) string {
	if addr, err := netip.ParseAddr(bind); bind != "" && (err != nil || !addr.IsUnspecified()) {
		return bind
	}
	c, _ := config.Load(config.LoadOptions{Home: dir}) // ignore errors: the address then defaults to 0.0.0.0
	return c.Cluster.BindAddr
}

// api creates api.yaml and the API's certificate, unless they exist.
func (r *Report) api(dir string, root confine.Dir, s Spec) error {
	directories, err := makeDirectories(root, apiLayout())
	for _, d := range directories {
		r.Created = append(r.Created, d+"/")
	}
	if err != nil {
		return err
	}
	form, err := template.ParseFS(starter, "starter/api.yaml.tmpl")
	if err != nil {
		return fmt.Errorf("read template of api.yaml: %w", err)
	}
	var text bytes.Buffer
	if err := form.Execute(&text, s); err != nil {
		return fmt.Errorf("fill in template of api.yaml: %w", err)
	}
	if err := r.fill(root, []starterFile{{config.APIConfPath, 0o640, false, text.Bytes()}}); err != nil {
		return err
	}
	settings, err := config.ReadAPIConf(dir)
	if err != nil {
		return fmt.Errorf("make home: %w", err)
	}
	if !settings.HTTPS.Enabled {
		return nil
	}
	created, err := MakeAPICertificate(ForRoot(root), &settings, s.Name)
	r.Created = append(r.Created, created...)
	return err
}

// MakeAPICertificate creates a self-signed certificate for the HTTP API, unless a
// certificate already exists. It returns the paths of the new files. The certificate is
// valid for this machine's name, the node's name, the API's host and the loopback
// addresses.
func MakeAPICertificate(root confine.Dir, settings *config.APIConf, node string) (created []string, err error) {
	place := certificate.Place{
		Certificate: path.Join(config.APITLSDir, filepath.Base(settings.HTTPS.Certificate)),
		Key:         path.Join(config.APITLSDir, filepath.Base(settings.HTTPS.Key)),
	}
	if _, err := os.Lstat(settings.HTTPS.Certificate); err == nil {
		return nil, nil
	}
	if _, err := root.Lstat(place.Key); err != nil {
		created = append(created, place.Key)
	}
	names := Spec{Name: node, Bind: settings.Host}.certificateNames()
	for _, name := range []string{settings.Host, "localhost", "127.0.0.1", "::1"} {
		if addr, err := netip.ParseAddr(name); !slices.Contains(names, name) && (err != nil || !addr.IsUnspecified()) {
			names = append(names, name)
		}
	}
	if _, err := certificate.Make(root, place, names...); errors.Is(err, certificate.ErrExists) {
		return nil, nil
	} else if err != nil {
		return nil, fmt.Errorf("API: %w", err)
	}
	return append(created, place.Certificate), nil
}

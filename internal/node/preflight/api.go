package preflight

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"testudo/internal/api/web/httpapi"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
)

// httpAPI checks the logs and the TLS files of the HTTP API. The node starts without the
// API, so all problems are warnings.
func (c *check) httpAPI(now time.Time) {
	if !c.cfg.ServesAPI() {
		return
	}
	const off = "the node starts without the API: "
	for _, name := range []string{layout.AuditLog, layout.APILog, layout.APIJSON} {
		if c.isUnwritable(name) || c.willBeChowned(name) {
			continue
		}
		if err := c.mayWrite(filepath.Join(c.cfg.Home, name), false); err != nil {
			c.add(config.SeverityWarning, "api.logs", name, off+err.Error())
		}
	}
	settings := &c.cfg.API.HTTPS
	if !settings.Enabled {
		return
	}
	if _, err := os.Lstat(settings.Certificate); errors.Is(err, fs.ErrNotExist) {
		return // not a problem: a starting node creates the certificate
	}
	loaded, warnings, err := httpapi.LoadTLS(settings)
	if err != nil {
		c.add(config.SeverityWarning, "api.https", "", off+err.Error())
		return
	}
	for _, warning := range warnings {
		c.add(config.SeverityWarning, "api.https.ssl_ciphers", "", warning)
	}
	if warning := httpapi.ExpiryWarning(loaded.Certificates[0].Leaf.NotAfter, now); warning != "" {
		c.add(config.SeverityWarning, "api.https", "", warning+" "+httpapi.RenewalAdvice)
	}
}

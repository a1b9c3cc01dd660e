package doctor

import (
	"context"
	"net/netip"
	"os"
	"slices"
	"time"

	"testudo/internal/installation/certificate"
	"testudo/internal/installation/config"
)

// api checks the port and the certificate of the HTTP API. Problems with the TLS files are
// reported by exam.start, and problems in api.yaml by exam.configuration.
func (x *exam) api(ctx context.Context) {
	if x.cfg.Cluster.Disabled || x.cfg.Runs(config.APIService) && x.cfg.APIError != nil {
		return
	}
	if !x.cfg.Runs(config.APIService) {
		x.fine("This node doesn't serve the HTTP API.")
		return
	}
	settings := &x.cfg.API
	for _, port := range settings.Ports() {
		x.port(ctx, "API", port.Address, Warning, "Stop the other program, or set another port in "+config.APIConfPath+".",
			"api-unserved")
	}
	if !settings.HTTPS.Enabled {
		return
	}
	if info, err := certificate.ReadInfo("", settings.HTTPS.Certificate); err == nil {
		x.fine("The API's certificate is valid until %s, fingerprint %s.",
			info.NotAfter.UTC().Format(time.DateOnly), info.Fingerprint)
		x.apiAddress(info)
	}
	if key, err := os.Stat(settings.HTTPS.Key); err == nil && key.Mode().Perm()&0o004 != 0 {
		x.warn("chmod o-r "+settings.HTTPS.Key+".", "Any user can read the private key of the API.")
	}
}

// apiAddress warns if the API has moved to an address that its generated certificate lacks.
func (x *exam) apiAddress(info certificate.Info) {
	ip, err := netip.ParseAddr(x.cfg.API.Host)
	isGenerated := slices.Contains(info.Names, "localhost") && slices.Contains(info.Names, "::1")
	if err == nil && ip.IsGlobalUnicast() && isGenerated && !slices.Contains(info.Names, ip.String()) {
		x.warn("Delete "+x.cfg.API.HTTPS.Certificate+", restart the node, and give clients the new file.",
			"The API listens on %s, but its certificate isn't valid for that address.", ip)
	}
}

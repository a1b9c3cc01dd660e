package selfcheck

import (
	"path/filepath"

	"testudo/internal/installation/certificate"
	"testudo/internal/installation/config"
	"testudo/internal/installation/lastgood"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/filewatch"
	"testudo/internal/platform/status"
)

// onDisk holds the results of the checks that depend only on files.
type onDisk struct {
	watch *filewatch.Watch

	settings            lastgood.Files
	undone, unprotected status.Conditions
	certificates        []Certificate
}

// refresh reads the files if they may have changed, or if force is set.
func (d *onDisk) refresh(cfg *config.Config, force bool) {
	d.watch.Set(checkedPaths(cfg)...)
	if !d.watch.IsDue() && !force {
		return
	}
	d.settings = lastgood.Read(cfg)
	d.undone = undoneConditions(cfg.Home)
	d.unprotected = Unprotected(cfg.Home)
	d.certificates = Certificates(cfg)
	if len(d.undone) > 0 { // these warnings also end when the edit is redone, in a file that may not be watched
		d.watch.KeepPolling()
	}
}

func checkedPaths(cfg *config.Config) []string {
	paths := append(lastgood.Locations(cfg), filepath.Join(cfg.Home, layout.UndoneDir, "**"))
	for _, name := range TrustedFiles() {
		paths = append(paths, filepath.Join(cfg.Home, name))
	}
	eachCertificate(cfg, func(file, _ string, _ chooser) {
		if file != "" {
			paths = append(paths, certificate.Path(cfg.Home, file))
		}
	})
	return paths
}

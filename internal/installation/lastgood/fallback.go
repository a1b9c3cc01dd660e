package lastgood

import (
	"errors"

	"testudo/internal/installation/config"
)

// Substitute checks the result of config.Load(o). If the files are broken or emptied, it returns the
// last accepted settings, and the cause. It returns no settings if the files are good, or if no
// usable ones are saved. It changes no file.
func Substitute(o config.LoadOptions, loaded *config.Config, problems []config.Problem) (good *config.Config, cause error) {
	cause = config.Error(append(Check(loaded), problems...))
	if cause == nil && !loaded.Cluster.Present { // the file may be cut off between two blocks
		cause = errors.New(config.ConfPath + " has no section <cluster>")
	}
	if cause == nil {
		return nil, nil
	}
	saved, _ := Load(o.Home) // without saved files, the caller reports the cause
	refilled := Read(loaded)
	for _, name := range refilled.emptiedSince(saved.Accepted) {
		refilled[name] = saved.Accepted[name]
	}
	if good = refilled.load(o, loaded); good != nil { // this keeps the valid edits of other files
		return good, cause
	}
	return saved.Accepted.load(o, loaded), cause
}

// Proven returns the configuration with which the node last ran, for a node that can't start with
// the configuration failed. It returns nil if none is saved, or if the files haven't changed since.
// It changes no file.
func Proven(failed *config.Config) (*config.Config, error) {
	saved, err := Load(failed.Home)
	if len(Read(failed).Changed(saved.Proven)) == 0 {
		return nil, err
	}
	return saved.Proven.load(failed.ReloadOptions(), failed), err
}

// load returns the configuration in f, or nil if it can't take the place of failed.
func (f Files) load(o config.LoadOptions, failed *config.Config) *config.Config {
	if f == nil {
		return nil
	}
	o.Files = f
	o.ConfText = f[config.ConfPath] // also if the node reads another file than etc/ossec.conf
	cfg, problems := config.Load(o)
	if config.HasErrors(problems) || cfg.Cluster.Disabled || risksSecondMaster(cfg, failed) {
		return nil
	}
	if config.IsClusterKey(failed.Cluster.Key.Reveal()) { // an operator may have replaced a leaked key
		cfg.Cluster.Key = failed.Cluster.Key
	}
	return cfg
}

// risksSecondMaster reports whether good would make the node a fixed master again, although an operator
// has since made it a worker or a member of an election.
func risksSecondMaster(good, failed *config.Config) bool {
	isFixedMaster := func(cfg *config.Config) bool {
		return cfg.Cluster.Role != config.Worker && len(cfg.Testudo.Masters) == 0
	}
	return isFixedMaster(good) && !isFixedMaster(failed)
}

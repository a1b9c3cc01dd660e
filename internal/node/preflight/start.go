package preflight

import (
	"context"
	"slices"

	"testudo/internal/installation/config"
)

// StartProblems returns the configuration problems plus anything else that would
// prevent the node from starting. It skips the extra checks if the configuration has
// errors.
func StartProblems(ctx context.Context, cfg *config.Config, problems []config.Problem, stayRoot bool) []config.Problem {
	if config.HasErrors(problems) {
		return problems
	}
	return slices.Concat(problems, Check(ctx, cfg, stayRoot))
}

// Obstacles returns the errors that would stop the next start of the calling node, which runs with
// cfg. It makes only the quick checks: those of permissions, keys and certificates.
func Obstacles(cfg *config.Config) []config.Problem {
	c := &check{cfg: cfg, running: true}
	c.files()
	c.enrolment()
	c.syslogCertificates()
	c.identity()
	c.masters()
	return slices.DeleteFunc(c.problems, func(p config.Problem) bool { return p.Severity != config.SeverityError })
}

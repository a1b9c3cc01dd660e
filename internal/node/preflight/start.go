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

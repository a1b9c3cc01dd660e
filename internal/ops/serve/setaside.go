package serve

import (
	"context"
	"slices"

	"testudo/internal/installation/config"
	"testudo/internal/ops/backup"
)

// mergeSetAside makes the alerts searchable that a restore by Testudo before 0.4 has set aside.
func (r *runner) mergeSetAside(ctx context.Context) {
	if !r.Config.Runs(config.AnalysisService) {
		return // Wazuh's daemon may be writing the files
	}
	result, err := backup.MergeSetAside(ctx, r.Config.Home)
	if err != nil {
		r.log.Logger().Error("Can't merge the files of alerts that end in .restored, so searches skip them. "+
			"Remove the cause, and start the node again.", "error", err)
	} else if files := slices.Concat(result.Merged, result.Repaired); len(files) > 0 {
		r.log.Logger().Info("Merged the alerts that an earlier restore had set aside.", "files", files)
	}
}

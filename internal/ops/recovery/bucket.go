package recovery

import (
	"context"

	"testudo/internal/node/drain"
	"testudo/internal/ops/ctl"
)

// uploadAlerts is a backup.Source.Flush. If it fails, a restored node uploads some alerts a second
// time, and searches leave those out.
func uploadAlerts(ctx context.Context, dir string) {
	if _, running, _ := ctl.FindProcess(ctx, dir); running {
		_, _ = ctl.Send(ctx, ctl.New(dir), drain.UploadCommand, struct{}{})
	}
}

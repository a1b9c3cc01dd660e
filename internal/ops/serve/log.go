package serve

import (
	"context"
	"log/slog"
	"path/filepath"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/node"
	"testudo/internal/platform/logging"
)

func (r *runner) openLog() (err error) {
	r.setLogLevel(r.Config)
	r.resetMetrics()
	inJSON := r.Config.Testudo.Log.Format == "json"
	r.log, err = logging.Open(logging.Options{
		Path:    filepath.Join(r.Config.Home, layout.ClusterLog),
		Archive: filepath.Join(r.Config.Home, layout.ClusterLogDir),
		Stderr:  r.LogToStderr,
		MayHang: true,
		JSON:    inJSON,
		Level:   &r.level,
		Count:   func(level string) { r.metrics.Inc(node.LogLines, level) },
		Rewrite: r.Console.LogRewriter(inJSON),
	})
	return err
}

func (r *runner) setLogLevel(cfg *config.Config) { r.level.Set(logging.Level(cfg.DebugLevel(r.Debug))) }

func (r *runner) logProblems() {
	levels := map[config.Severity]slog.Level{
		config.SeverityError:   slog.LevelError,
		config.SeverityWarning: slog.LevelWarn,
		config.SeverityInfo:    slog.LevelInfo,
	}
	for _, p := range r.Problems {
		var where []slog.Attr
		text := p.Text
		if !r.AsClusterd {
			text = p.Reason()
			if p.Path != "" {
				where = append(where, slog.String("setting", p.Path))
			}
			where = append(where, slog.String("file", p.File), slog.Int("line", p.Line))
		}
		r.log.Logger().LogAttrs(context.Background(), levels[p.Severity], text, where...)
	}
}

// logSignal returns a task that waits for shutdown and logs the signal that caused it, if any.
func (r *runner) logSignal(stopping <-chan struct{}) func(ctx context.Context) error {
	return func(ctx context.Context) error {
		select {
		case <-stopping:
		case <-ctx.Done():
		}
		if reason := r.Console.StopReason(); reason != "" {
			r.log.Logger().Info(reason)
		}
		<-ctx.Done()
		return nil
	}
}

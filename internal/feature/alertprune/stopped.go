package alertprune

import (
	"fmt"
	"log/slog"
	"path/filepath"
	"time"

	"testudo/internal/analysis/daily"
	"testudo/internal/analysis/notify/bucketout"
	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
	"testudo/internal/installation/diskreserve"
	"testudo/internal/installation/home"
	"testudo/internal/installation/lastgood"
	"testudo/internal/installation/layout"
)

// Stopped returns the Node of a home in which no node runs.
func Stopped(cfg *config.Config) Node {
	o := daily.OptionsOf(cfg)
	o.Log = slog.New(slog.DiscardHandler)
	o.IsStopped = true
	uploads := bucketout.Destinations(bucketout.Options{Settings: bucketout.SettingsOf(cfg)})
	o.Deliveries = forward.LoadPositions(cfg.Home, uploads...)
	keeper := daily.NewKeeper(o)
	return Node{Name: cfg.Cluster.NodeName, Keeper: func() *daily.Keeper { return keeper }}
}

// MakeRoom frees enough space for a stopped node to start, if its disk is exhausted and it can. It
// returns notes for the log.
func MakeRoom(o config.LoadOptions) (notes []string) {
	isExhausted := func() bool {
		return diskreserve.OfHome(o.Home).IsExhausted() || diskreserve.At(filepath.Join(o.Home, layout.AlertsDir)).IsExhausted()
	}
	if !isExhausted() {
		return nil
	}
	if _, isRunning := home.LockHolder(o.Home); isRunning {
		return nil
	}
	if err := diskreserve.Release(o.Home); err != nil {
		notes = append(notes, "the disk is full, and the node's reserve can't be freed: "+err.Error())
	}
	if !isExhausted() {
		return notes
	}

	cfg, problems := config.Load(o)
	if config.HasErrors(problems) || len(lastgood.Check(cfg)) > 0 {
		cfg.Testudo.Retention = config.RetentionSettings{} // the broken file may be the one that raises it
	}
	deleted, err := Stopped(cfg).Keeper().MakeRoom()
	for _, h := range deleted.Heaps {
		last := h.Last.Date().Format(time.DateOnly)
		notes = append(notes, fmt.Sprintf("the disk was full, so the retention has deleted %s up to %s before the start",
			h.Kind, last))
	}
	if err != nil {
		notes = append(notes, "the disk is full, and the retention can't be applied before the start: "+err.Error())
	}
	if isExhausted() {
		notes = append(notes, "the disk is full; if the node can't start, free space, such as with 'testudo alerts prune --keep 50%'")
	}
	return notes
}

package week

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/alerts/mitre"
	"testudo/internal/analysis/dayfile"
	"testudo/internal/analysis/event"
)

// Home is the directory of a node that isn't running, and the names that its alerts carry.
type Home struct{ Dir, Cluster, Node string }

const (
	// alertLevel and mailLevel are the levels of a new home.
	alertLevel, mailLevel = 3, 12
	// Manager is the manager.name of every alert of a week. It marks the alert as made up wherever
	// the alert is copied to.
	Manager = "made-up"
)

// Write raises the week's alerts, writes them into one or more homes, and returns their number.
// It fails, and writes nothing, if a home has alerts already.
func (w *Week) Write(ctx context.Context, homes ...Home) (int, error) {
	for _, home := range homes {
		if err := checkEmpty(home.Dir); err != nil {
			return 0, err
		}
	}
	shares, err := w.Raise(ctx, homes...)
	if err != nil {
		return 0, err
	}
	alerts := 0
	for i, share := range shares {
		if err := share.Save(homes[i].Dir); err != nil {
			return 0, err
		}
		alerts += share.Count
	}
	return alerts, nil
}

// Raise returns the alerts for each of the homes, which needn't exist yet. The hosts take turns
// among the homes.
func (w *Week) Raise(ctx context.Context, homes ...Home) ([]*Share, error) {
	techniques, err := mitre.Load(ctx, "")
	if err != nil {
		return nil, err
	}
	shares := make([]*Share, len(homes))
	for i, home := range homes {
		shares[i] = &Share{days: map[int][]byte{}, renderer: alert.New(alert.Options{
			Manager:    Manager,
			Cluster:    &alert.Cluster{Name: home.Cluster, Node: home.Node},
			LogLevel:   alertLevel,
			MailLevel:  mailLevel,
			Zone:       w.End.Location(),
			Techniques: techniques,
		})}
	}
	labels := map[*Host]*alert.Labels{}
	for _, h := range w.Hosts {
		labels[h] = alert.NewLabels([]alert.Label{{Key: "_agent_ip", Value: h.Address, Internal: true}}, false)
	}
	err = w.analyse(ctx, func(h *Host, e *event.Event, v *event.Verdict) {
		if s := shares[(h.Number-1)%len(homes)]; s.renderer.IsAlert(v.Rule) {
			s.add(e, v, labels[h])
		}
	})
	return shares, err
}

// checkEmpty returns an error if a home has a file of alerts that isn't empty.
func checkEmpty(home string) error {
	dir := filepath.Join(home, dayfile.AlertsJSON.Dir)
	for _, id := range dayfile.AlertsJSON.Files(dir) {
		info, err := os.Stat(filepath.Join(dir, dayfile.AlertsJSON.Name(id)))
		if err != nil || info.Size() > 0 { // a compressed file has another name
			return fmt.Errorf("%s has alerts already; a made-up week goes only into a new home", home)
		}
	}
	return nil
}

// Share holds the alerts of one home.
type Share struct {
	Count int

	renderer *alert.Renderer
	days     map[int][]byte // the content of each day's file
	line     []byte
}

func (s *Share) add(e *event.Event, v *event.Verdict, labels *alert.Labels) {
	day := dayfile.DayOf(e.Received)
	line, gap := s.renderer.AppendJSON(s.line[:0], e, v, labels, alert.Alert)
	s.line = append(alert.InsertPosition(line, gap, int64(len(s.days[day]))), '\n')
	s.days[day] = append(s.days[day], s.line...)
	s.Count++
}

// Save writes the alerts into the home of a node that isn't running. It fails if the home has alerts
// already, so that made-up ones never mix with real ones.
func (s *Share) Save(home string) error {
	if err := checkEmpty(home); err != nil {
		return err
	}
	for day, content := range s.days {
		path := filepath.Join(home, dayfile.AlertsJSON.Dir, dayfile.AlertsJSON.Name(dayfile.ID{Day: day}))
		if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
			return err
		}
		if err := os.WriteFile(path, content, 0o640); err != nil {
			return err
		}
	}
	return nil
}

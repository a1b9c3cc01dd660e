package webui

import (
	"time"

	"testudo/internal/api/functions/alertsearch"
)

// A view is live if its search takes less than quickSearch. A slower search is repeated every
// slowInterval, and one that takes longSearch or more only when the user reloads the page.
const (
	quickSearch  = time.Second
	longSearch   = 5 * time.Second
	slowInterval = time.Minute

	// pollInterval is the pause between the requests for an unfinished search. The nodes stop
	// after two seconds without one.
	pollInterval = 250 * time.Millisecond
)

// pace tells the browser how a costly view goes on: {{template "search-progress" .}} and
// {{template "live-controls" .}}.
type pace struct {
	Next  string        // the URL to load next; empty if the view stays as it is
	Wait  time.Duration // before Next is loaded
	State string        // how the view updates itself

	// Percent is the progress of an unfinished search. Cancel is the URL that stops it, and
	// Resume the URL that continues it after that.
	Percent        int
	Cancel, Resume string
}

// newPace returns the pace of the view at path. The others are further searches that the view
// shows; they have the same Now as the list.
func newPace(path string, l *alertList, others ...*alertsearch.Result) pace {
	f, isDone, progress := l.Filter, l.Done, l.Progress
	for _, other := range others {
		isDone, progress = isDone && other.Done, min(progress, other.Progress)
	}
	now := l.Now.UTC().Format(time.RFC3339Nano)
	switch {
	case !isDone && f.isCancelled:
		return pace{Percent: percent(progress), Resume: f.at(path, "now", now)}
	case !isDone:
		return pace{Next: f.at(path, "now", now), Wait: pollInterval, Percent: percent(progress), Cancel: f.at(path, "now", now, "cancel", "1")}
	case f.isFixed():
		return pace{}
	case l.Took >= longSearch:
		return pace{State: "The search took " + duration(l.Took) + ", so it isn’t repeated"}
	case l.Took >= quickSearch:
		return pace{Next: f.at(path), Wait: slowInterval, State: "Updated every minute"}
	}
	return pace{Next: f.at(path), Wait: updateInterval, State: "Live"}
}

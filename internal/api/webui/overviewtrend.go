package webui

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/inbox"
	"testudo/internal/api/functions/posture"
)

const oneDay = 24 * time.Hour

// The size of a trend's bars, in the units of its SVG viewBox.
const trendPitch, trendHeight = 8, 40

// trendChart is the data of the template "trend": a bar for each of the last 30 days.
type trendChart struct {
	Bars    []trendBar
	Label   string // a text description of the chart
	Caption string
}

// trendBar is a rectangle that stands on the chart's baseline. Later ones cover earlier ones.
type trendBar struct {
	X, Height int
	Class     string // "none", "muted", "partial", "high" or ""
	Title     string
}

// Y returns the top of the bar.
func (b trendBar) Y() int { return trendHeight - b.Height }

// add adds a bar for a value on a scale up to most. A value of 0 gets a flat bar.
func (c *trendChart) add(daysAgo, value, most int, class, text string) {
	height := 1
	if value > 0 {
		height = max(3, value*trendHeight/most)
	}
	c.Bars = append(c.Bars, trendBar{trendX(daysAgo), height, class, describeDay(daysAgo) + ": " + text})
}

// addUnknown marks a day whose figure wasn't stored.
func (c *trendChart) addUnknown(daysAgo int) {
	c.Bars = append(c.Bars, trendBar{X: trendX(daysAgo), Height: 1, Class: "none"})
}

func trendX(daysAgo int) int { return (posture.Days - 1 - daysAgo) * trendPitch }

func describeDay(daysAgo int) string {
	if daysAgo == 0 {
		return "Today"
	}
	return count(daysAgo, "day", "days") + " ago"
}

// figureTrend draws the recorded values of a figure. It returns nil if there is none.
func figureTrend(name string, points []posture.Point) *trendChart {
	if len(points) == 0 {
		return nil
	}
	most := slices.MaxFunc(points, func(a, b posture.Point) int { return a.Value - b.Value }).Value
	c := &trendChart{Caption: describeChange(points[0], points[len(points)-1])}
	c.Label = name + " on each of the last 30 days, up to " + number(most) + ". " + c.Caption + "."
	for ago := posture.Days - 1; ago >= 0; ago-- {
		switch i := slices.IndexFunc(points, func(p posture.Point) bool { return p.DaysAgo == ago }); {
		case i < 0:
			c.addUnknown(ago)
		case points[i].IsPartial:
			c.add(ago, points[i].Value, most, "partial", "at least "+number(points[i].Value))
		default:
			c.add(ago, points[i].Value, most, "", number(points[i].Value))
		}
	}
	return c
}

func describeChange(first, last posture.Point) string {
	period := count(first.DaysAgo-last.DaysAgo, "day", "days")
	switch {
	case first == last && last.DaysAgo == 0:
		return "The trend begins today"
	case last.DaysAgo > 0:
		return "Last known " + describeDay(last.DaysAgo)
	case last.Value > first.Value:
		return "Up from " + number(first.Value) + " in " + period
	case last.Value < first.Value && last.IsPartial && !first.IsPartial:
		return "It was " + number(first.Value) + ", with all hosts seen"
	case last.Value < first.Value:
		return "Down from " + number(first.Value) + " in " + period
	}
	return "The same as " + period + " ago"
}

// alertTrend draws the alerts of level 7 and up by their day, and colours the open alerts. The
// nodes' indexes have these counts, so the master doesn't store them. It returns nil until the search is done.
func (h *Handler) alertTrend(r *request) *trendChart {
	if h.cfg.Alerts == nil {
		return nil
	}
	chart, _ := h.trends.get(r.Context(), r.permissionsKey(), func(ctx context.Context) (*trendChart, error) {
		today := time.Now().UTC().Truncate(oneDay)
		q := alertsearch.Query{
			Text:  "level:>=" + strconv.Itoa(alertsearch.Medium) + " " + alertsearch.NewsQuery, // Query.Level would count the lower ones too
			Since: today.Add(-(posture.Days - 1) * oneDay).Format(time.RFC3339),
			Bars:  posture.Days,
		}
		all, err := h.countAlerts(ctx, r, q)
		if err != nil {
			return nil, err
		}
		q.State = inbox.Open
		open, err := h.countAlerts(ctx, r, q)
		if err != nil {
			return nil, err
		}
		return drawAlertTrend(all, open, today), nil
	})
	return chart
}

var errUnfinished = errors.New("the search isn't done")

// countAlerts runs a search for about a second. If that isn't enough, the page's next update continues it.
func (h *Handler) countAlerts(ctx context.Context, r *request, q alertsearch.Query) (*alertsearch.Result, error) {
	key := r.permissionsKey() + "trend" + string(q.State)
	q.Now = h.slowLists.began(key)
	found, err := h.cfg.Alerts.Search(ctx, r.searcher(), q)
	if err != nil {
		return nil, err
	}
	h.slowLists.note(key, found)
	if !found.Done {
		return nil, errUnfinished
	}
	return found, nil
}

// byDay sums up a result's bars by the number of days before today.
func byDay(found *alertsearch.Result, today time.Time) (days [posture.Days]alertsearch.Bar) {
	for i, bar := range found.Bars {
		day := found.FirstBar.Add(time.Duration(i) * found.Step).Truncate(oneDay)
		ago := min(max(int(today.Sub(day)/oneDay), 0), posture.Days-1)
		days[ago].All += bar.All
		days[ago].High += bar.High
	}
	return days
}

func drawAlertTrend(all, open *alertsearch.Result, today time.Time) *trendChart {
	raised := byDay(all, today)
	waiting := byDay(open, today)
	most := slices.MaxFunc(raised[:], func(a, b alertsearch.Bar) int { return a.All - b.All }).All
	c := &trendChart{Caption: "By day; grey is closed"}
	c.Label = "Alerts on each of the last 30 days, up to " + number(most) + "."
	atLeast := ""
	if !all.Complete() || !open.Complete() {
		atLeast = "at least "
	}
	for ago := posture.Days - 1; ago >= 0; ago-- {
		isKept := !all.Oldest.IsZero() && all.Oldest.Before(today.Add(time.Duration(1-ago)*oneDay))
		if !isKept && raised[ago].All == 0 {
			c.addUnknown(ago)
			continue
		}
		text := atLeast + count(raised[ago].All, "alert", "alerts") + ", " + number(waiting[ago].All) + " open, " + number(waiting[ago].High) + " of them high"
		c.add(ago, raised[ago].All, most, "muted", text)
		if n := min(waiting[ago].All, most); n > 0 {
			c.add(ago, n, most, "", text)
		}
		if n := min(waiting[ago].High, most); n > 0 {
			c.add(ago, n, most, "high", text)
		}
	}
	return c
}

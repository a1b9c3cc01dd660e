package webui

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"testudo/internal/api/webui/clusterview"
)

// The size of a sparkline, in the units of its SVG viewBox.
const sparkWidth, sparkHeight = 120, 24

// spark is a small line chart of the events in the last hour: {{template "spark" .}}.
type spark struct {
	Path  string
	Left  int    // x coordinate at which Path begins
	Label string // a text description of the chart
}

// newSpark draws a rate for each minute, the latest at the right edge. The scale runs from
// zero to top or to the highest rate, whichever is greater. It returns nil if there are no
// rates.
func newSpark(rates []float32, top float32) *spark {
	if len(rates) == 0 {
		return nil
	}
	rates = rates[max(len(rates)-clusterview.HistoryMinutes, 0):]
	low, high := slices.Min(rates), slices.Max(rates)
	top = max(top, high, 1)
	const step = sparkWidth / clusterview.HistoryMinutes
	y := func(rate float32) float32 { return sparkHeight - (sparkHeight-2)*rate/top }
	left := sparkWidth - step*len(rates)
	x := left
	var path strings.Builder
	fmt.Fprintf(&path, "M%d %.1f", x, y(rates[0]))
	for _, rate := range rates {
		x += step
		fmt.Fprintf(&path, "L%d %.1f", x, y(rate))
	}
	return &spark{path.String(), left, fmt.Sprintf("Last %s: %s to %s events a second",
		count(len(rates), "minute", "minutes"), rate(float64(low)), rate(float64(high)))}
}

// rate formats a number of events per second, with a decimal if it is small.
func rate(perSecond float64) string {
	if perSecond > 0 && perSecond < 9.95 {
		return fmt.Sprintf("%.1f", perSecond)
	}
	return number(int64(math.Round(perSecond)))
}

// percent converts a fraction between 0 and 1 to a percentage.
func percent(share float64) int { return int(math.Round(100 * share)) }

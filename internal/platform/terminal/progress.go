package terminal

import (
	"fmt"
	"strings"
	"sync"
	"time"
)

const (
	// drawEvery is the shortest time between redraws of the bar on a terminal.
	drawEvery = 100 * time.Millisecond
	// printEvery is the time between progress lines if the output isn't a terminal.
	printEvery = 3 * time.Second
	// barWidth is the width of the bar in characters, without its text.
	barWidth = 28
)

// Unit is the unit of a Progress.
type Unit int

// Units of a Progress: a plain count, or bytes.
const (
	Pieces Unit = iota
	Bytes
)

// Progress shows the progress of a long task: a bar at the bottom of a terminal, or
// else a line every few seconds. It is safe for concurrent use. A nil Progress shows
// nothing.
type Progress struct {
	screen *Screen
	what   string
	unit   Unit
	total  int64
	begun  time.Time

	mu   sync.Mutex
	done int64
	next time.Time // earliest time at which the progress is shown again
}

// Progress starts a progress display. total is 0 if unknown. The bar replaces the
// region drawn by Live, until Done is called.
func (s *Screen) Progress(what string, total int64, unit Unit) *Progress {
	now := time.Now()
	p := &Progress{screen: s, what: what, unit: unit, total: total, begun: now, next: now}
	if !s.terminal {
		p.next = now.Add(printEvery)
	}
	return p
}

// Add adds n to the completed amount.
func (p *Progress) Add(n int64) { p.show(func() { p.done += n }) }

// Set sets the completed amount.
func (p *Progress) Set(done int64) { p.show(func() { p.done = done }) }

func (p *Progress) show(change func()) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	change()
	now := time.Now()
	if now.Before(p.next) {
		return
	}
	if p.screen.terminal {
		p.next = now.Add(drawEvery)
		p.screen.Live(p.bar(now, p.screen.Width()))
		return
	}
	p.next = now.Add(printEvery)
	p.screen.Linef("%s: %s", p.what, p.state(now))
}

// Done removes the bar and prints a line with the amount and the duration. If the
// output isn't a terminal, it prints that line only if the task took at least
// printEvery.
func (p *Progress) Done() {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	took := time.Since(p.begun)
	if p.screen.terminal {
		p.screen.Live("")
		p.screen.Leave()
	}
	if p.screen.terminal || took >= printEvery {
		p.screen.Linef("%s: %s in %.1fs", p.what, p.amount(p.done), took.Seconds())
	}
}

// state returns the progress as text.
func (p *Progress) state(now time.Time) string {
	took := now.Sub(p.begun)
	if p.total <= 0 {
		return fmt.Sprintf("%s, %.0fs", p.amount(p.done), took.Seconds())
	}
	text := fmt.Sprintf("%s of %s (%d%%)", p.amount(p.done), p.amount(p.total), 100*p.done/p.total)
	if p.done <= 0 || p.done >= p.total || took < time.Second {
		return text
	}
	left := time.Duration(float64(took) / float64(p.done) * float64(p.total-p.done))
	return fmt.Sprintf("%s, about %.0fs left", text, left.Seconds())
}

// bar returns the progress line for a terminal of the given width.
func (p *Progress) bar(now time.Time, width int) string {
	line := p.what + " "
	if p.total > 0 {
		full := int(min(max(p.done, 0), p.total) * barWidth / p.total)
		line += strings.Repeat("█", full) + strings.Repeat("░", barWidth-full) + " "
	}
	line += p.state(now)
	if cells := []rune(line); len(cells) >= width {
		return string(cells[:max(width-1, 0)])
	}
	return line
}

func (p *Progress) amount(n int64) string {
	if p.unit == Bytes {
		return Size(n)
	}
	return fmt.Sprint(n)
}

// Size formats a number of bytes, such as "512 B" or "1.5 MiB".
func Size(n int64) string {
	const units = "KMGTPE"
	if n < 1<<10 {
		return fmt.Sprintf("%d B", n)
	}
	value, unit := float64(n)/(1<<10), 0
	for value >= 1024 && unit < len(units)-1 {
		value /= 1024
		unit++
	}
	return fmt.Sprintf("%.1f %ciB", value, units[unit])
}

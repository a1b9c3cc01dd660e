// Package terminal writes output for people: lines, tables, progress bars and a live
// region that is redrawn in place. Without a terminal it writes plain lines that suit a
// log file.
package terminal

import (
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"sync"
	"unicode"

	"golang.org/x/term"
)

// plainWidth is the width assumed for a terminal that does not report one.
const plainWidth = 80

// Screen writes to a terminal or a plain stream. It is safe for concurrent use.
type Screen struct {
	terminal bool
	width    func() int
	rows     func() int // returns the window's height, or 0 if unknown; may be nil

	mu    sync.Mutex
	w     io.Writer
	live  string // the live region at the bottom, as last drawn
	lines int    // height of live, in rows
}

// New returns a Screen for w. It uses terminal features if w is a terminal and TERM is
// not "dumb".
func New(w io.Writer) *Screen {
	s := &Screen{w: w, width: func() int { return plainWidth }}
	file, ok := w.(interface{ Fd() uintptr })
	if !ok || os.Getenv("TERM") == "dumb" || !term.IsTerminal(int(file.Fd())) {
		return s
	}
	s.terminal = true
	s.rows = func() int {
		_, rows, _ := term.GetSize(int(file.Fd()))
		return rows
	}
	s.width = func() int {
		if width, _, err := term.GetSize(int(file.Fd())); err == nil && width > 0 {
			return width
		}
		return plainWidth
	}
	return s
}

// Terminal reports whether the output is a terminal.
func (s *Screen) Terminal() bool { return s.terminal }

// Width returns the number of columns. Without a terminal that is $COLUMNS, which
// watch(1) sets, or else 0 for no limit.
func (s *Screen) Width() int {
	if !s.terminal {
		columns, _ := strconv.Atoi(os.Getenv("COLUMNS"))
		return max(columns, 0)
	}
	return s.width()
}

// Linef writes one line, above the region drawn by Live. Line breaks in the
// text are kept; other control characters become '?'.
func (s *Screen) Linef(format string, args ...any) {
	text := clean(fmt.Sprintf(format, args...))
	s.mu.Lock()
	defer s.mu.Unlock()
	s.write(s.eraseLocked() + text + "\n" + s.live)
	s.lines = s.height(s.live)
}

// Live draws text in the "live region" at the bottom of the output, replacing what it
// drew there before. Lines longer than Width take several rows. It draws nothing if the
// output isn't a terminal.
func (s *Screen) Live(text string) {
	if !s.terminal {
		return
	}
	if text != "" {
		text = s.clip(strings.TrimSuffix(clean(text), "\n") + "\n")
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if text == s.live {
		return
	}
	s.write(s.eraseLocked() + text)
	s.live, s.lines = text, s.height(text)
}

// clipped is the line shown in place of the rows that don't fit in the window.
const clipped = "Enlarge the window to see the rest.\n"

// clip truncates text to the window's height, because rows that have scrolled out of
// view can't be erased on the next redraw.
func (s *Screen) clip(text string) string {
	if s.rows == nil || s.rows() <= 0 || s.height(text) < s.rows() {
		return text
	}
	end, room := 0, s.rows()-1-s.height(clipped)
	for line := range strings.Lines(text) {
		if room -= s.height(line); room < 0 {
			break
		}
		end += len(line)
	}
	return text[:end] + clipped
}

// height returns the number of rows that a text takes on the terminal.
func (s *Screen) height(text string) (rows int) {
	width := s.width()
	for line := range strings.Lines(text) {
		rows += 1 + max(widest(line)-1, 0)/width
	}
	return rows
}

// Leave ends the live region. Its text stays on the screen, and later lines follow it.
func (s *Screen) Leave() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.live, s.lines = "", 0
}

// Write implements io.Writer. It writes whole lines, above the live region.
func (s *Screen) Write(p []byte) (int, error) {
	for line := range strings.Lines(string(p)) {
		s.Linef("%s", strings.TrimSuffix(line, "\n"))
	}
	return len(p), nil
}

// eraseLocked returns the escape sequence that erases the live region.
func (s *Screen) eraseLocked() string {
	if s.lines == 0 {
		return ""
	}
	return fmt.Sprintf("\x1b[%dA\r\x1b[J", s.lines)
}

func (s *Screen) write(text string) {
	// Ignore the error: there is nowhere to report it.
	_, _ = io.WriteString(s.w, text)
}

// clean replaces control characters with '?'. The text may come from other machines,
// which must not be able to send escape sequences to the terminal.
func clean(text string) string {
	return strings.Map(func(r rune) rune {
		if r == '\n' || unicode.IsPrint(r) {
			return r
		}
		return '?'
	}, text)
}

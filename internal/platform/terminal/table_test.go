package terminal

import (
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestTable_Fits(t *testing.T) {
	columns := []Column{{Title: "id"}, {Title: "address"}, {Title: "last seen"}, {Title: "version", Optional: true}}
	rows := [][]string{{"1", "2001:0db8:85a3:0000:0000:8a2e:0370:7334", "today", "4.7.5"}}
	for width, want := range map[int]string{
		0:  "id address last seen version | 1 2001:0db8:85a3:0000:0000:8a2e:0370:7334 today 4.7.5 |",
		62: "id address last version | seen | 1 2001:0db8:85a3:0000:0000:8a2e:0370:7334 today 4.7.5 |",
		60: "id address last | seen | 1 2001:0db8:85a3:0000:0000:8a2e:0370:7334 today | No room for version;",
		40: "id address last | seen | 1 2001:0db8:85a3:0000:0000: today | 8a2e:0370:7334 | No room",
		27: "id address | 1 2001:0db8:85a3:0000: | 0000:8a2e:0370:7334 | | id last | seen | 1 today | No room",
	} {
		text := strings.NewReplacer("─\n", "", "─", "", "\n", " | ").Replace(Table(columns, rows, width))
		if got := strings.Join(strings.Fields(text), " "); !strings.HasPrefix(got, want) {
			t.Errorf("width %d:\n got %s\nwant %s", width, got, want)
		}
	}
}

func TestTable_InAPipe(t *testing.T) {
	for length, gap := range map[int]string{73: "  ", 74: " ", 75: " ", 76: "  "} {
		name := strings.Repeat("x", length)
		lines := strings.Split(Table([]Column{{Title: "id"}, {Title: "name", Optional: true}}, [][]string{{"001", name}}, 0), "\n")
		if lines[2] != " 001"+gap+name || length <= 75 && widest(lines...) > 80 {
			t.Errorf("a name of %d: %q", length, lines)
		}
	}
}

func TestTable_LosesNothing(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		cells := rapid.SliceOfN(rapid.StringMatching(`[x語: ]{0,150}`), 1, 12).Draw(t, "cells")
		width := rapid.IntRange(40, 120).Draw(t, "width")
		got := Table(make([]Column, 1+len(cells)), [][]string{append([]string{"001"}, cells...)}, width)
		if widest(strings.Split(got, "\n")...) > width {
			t.Errorf("too wide:\n%s", got)
		}
		for _, letter := range []string{"x", "語", ":"} {
			if strings.Count(got, letter) != strings.Count(strings.Join(cells, ""), letter) {
				t.Errorf("lost a %s:\n%s", letter, got)
			}
		}
	})
}

func TestLive_WrappedLinesAndShortWindow(t *testing.T) {
	var out strings.Builder
	s := &Screen{w: &out, terminal: true, width: func() int { return 60 }, rows: func() int { return 5 }}
	long := strings.Repeat("x", 61)
	s.Live(long + "\nb\nc\nd\ne\n")
	s.Live("f")
	if want := long + "\nb\n" + clipped + "\x1b[4A\r\x1b[Jf\n"; out.String() != want {
		t.Errorf("got %q, want %q", &out, want)
	}
}

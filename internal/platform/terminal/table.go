package terminal

import (
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/jedib0t/go-pretty/v6/text"
)

// Column is one column of a table.
type Column struct {
	Title    string
	Right    bool // align to the right
	Optional bool // may be omitted if the table is too wide
}

const (
	padding = 2 // total number of spaces around a cell
	// narrowest is the minimum width to which a column is narrowed by wrapping its
	// cells. An IPv4 address fits in it.
	narrowest = 15
)

// column is a Column with its content.
type column struct {
	Column
	cells []string
	width int
}

// Table formats rows as a table with column titles. The result ends with a line break.
//
// If width is 0, each row is one line, however long. The columns are moved closer
// together if that makes the table fit in 80 characters.
//
// Otherwise Table takes these steps, in order, until no line is longer than width: it
// wraps the titles, omits optional columns (and adds a note), wraps the widest cells,
// and moves the last columns to a second table. It never truncates a cell.
func Table(columns []Column, rows [][]string, width int) string {
	all := make([]column, len(columns))
	for i, c := range columns {
		cells := make([]string, len(rows))
		for j, row := range rows {
			if i < len(row) {
				cells[j] = strings.ReplaceAll(clean(row[i]), "\n", " ")
			}
		}
		all[i] = column{c, cells, max(widest(cells...), widest(c.Title))}
	}
	if excess := lineWidth(all) - plainWidth; width == 0 && excess > 0 && excess <= len(all) {
		return render(all, "")
	}
	if width == 0 || lineWidth(all) <= width {
		return render(all, " ")
	}
	for i, c := range all {
		all[i].width = max(widest(c.cells...), widest(strings.Fields(c.Title)...))
	}
	var omitted []string
	for i := len(all) - 1; i > 0 && lineWidth(all) > width; i-- {
		if all[i].Optional {
			omitted = slices.Insert(omitted, 0, all[i].Title)
			all = slices.Delete(all, i, i+1)
		}
	}
	if len(omitted) == 0 {
		return fit(all, width)
	}
	return fit(all, width) + wrap("No room for "+strings.Join(omitted, ", ")+"; --json shows all.", width) + "\n"
}

// fit renders the columns within the given width. Columns that don't fit go into further
// tables, each of which repeats the first column.
func fit(columns []column, width int) string {
	if narrowed := narrow(columns, width); lineWidth(narrowed) <= width || len(columns) <= 2 {
		return render(narrowed, " ")
	}
	n := 2
	for lineWidth(columns[:n+1]) <= width {
		n++
	}
	return fit(columns[:n], width) + "\n" + fit(slices.Concat(columns[:1], columns[n:]), width)
}

// narrow returns a copy of columns in which the widest are narrowed until the table
// fits in width, as far as that is possible.
func narrow(columns []column, width int) []column {
	columns = slices.Clone(columns)
	for limit := width; limit >= narrowest && lineWidth(columns) > width; limit-- {
		for i := range columns {
			columns[i].width = min(columns[i].width, limit)
		}
	}
	return columns
}

func lineWidth(columns []column) (width int) {
	for _, c := range columns {
		width += c.width + padding
	}
	return width
}

func widest(texts ...string) (width int) {
	for _, s := range texts {
		width = max(width, text.StringWidth(s))
	}
	return width
}

// wrap breaks s into lines of at most width characters. It prefers to break at a space,
// then after punctuation, and otherwise breaks anywhere.
func wrap(s string, width int) string {
	var b strings.Builder
	for len(s) > width && widest(s) > width {
		end, used := 0, 0
		for i, r := range s {
			if used += text.RuneWidth(r); used > width && i > 0 {
				end = i
				break
			}
		}
		if end == 0 {
			break
		}
		if blank := strings.LastIndexByte(s[:end+1], ' '); blank > 0 {
			end = blank
		} else if mark := strings.LastIndexAny(s[:end], ",/:.-_"); mark >= end/2 {
			end = mark + 1
		}
		b.WriteString(s[:end] + "\n")
		s = strings.TrimPrefix(s[end:], " ")
	}
	return b.String() + s
}

// render draws the table. Each cell has one space on its left and the string margin on
// its right.
func render(columns []column, margin string) string {
	t := table.NewWriter()
	style := table.StyleLight
	style.Options = table.OptionsNoBordersAndSeparators
	style.Options.SeparateHeader = true
	style.Format.Header = text.FormatDefault
	style.Box.PaddingRight = margin
	t.SetStyle(style)
	t.SuppressTrailingSpaces()
	header := make(table.Row, len(columns))
	configs := make([]table.ColumnConfig, len(columns))
	for i, c := range columns {
		header[i] = wrap(c.Title, c.width)
		configs[i] = table.ColumnConfig{Number: i + 1}
		if c.Right {
			configs[i].Align, configs[i].AlignHeader = text.AlignRight, text.AlignRight
		}
	}
	t.AppendHeader(header)
	t.SetColumnConfigs(configs)
	for j := range columns[0].cells {
		row := make(table.Row, len(columns))
		for i, c := range columns {
			row[i] = wrap(c.cells[j], c.width)
		}
		t.AppendRow(row)
	}
	return t.Render() + "\n"
}

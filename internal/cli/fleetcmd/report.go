package fleetcmd

import (
	"bufio"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/api/functions/fleetapi"
	"testudo/internal/cli/command"
	"testudo/internal/platform/terminal"
)

// report is the output of one command: one or more lists, followed by their coverage.
type report struct {
	env   *command.Env
	flags *questionFlags
	call  fleetapi.Caller
	query fleetapi.Query

	out   *bufio.Writer // keeps the first error for Flush
	width int

	coverage     fleetapi.Coverage
	rows         int    // in all tables so far
	isObjectOpen bool   // a JSON object awaits the coverage
	hint         string // names the next command, below a table
}

func newReport(e *command.Env, flags *questionFlags, call fleetapi.Caller, query fleetapi.Query) *report {
	return &report{env: e, flags: flags, call: call, query: query, out: bufio.NewWriter(e.Verbatim()), width: e.Width()}
}

func (r *report) isTable() bool { return !r.flags.JSON && !r.flags.CSV }

// write prints the lists of show and their coverage, and returns the error that sets the exit code.
func (r *report) write(show func(*report) error) error {
	err := show(r)
	if err == nil && r.isObjectOpen {
		err = r.closeObject()
	}
	flushErr := r.out.Flush()
	if err != nil {
		return err
	}
	if flushErr != nil {
		return fmt.Errorf("write the answer: %w", flushErr)
	}
	if err := r.summarise(); err != nil {
		return err
	}
	if isIncomplete(&r.coverage, r.query) {
		return command.CodeError(command.ExitIncomplete)
	}
	return nil
}

func (r *report) closeObject() error {
	r.coverage.Lacks = command.OrEmpty(r.coverage.Lacks)
	text, err := json.Marshal(r.coverage)
	if err != nil {
		return err
	}
	members := strings.TrimPrefix(string(text), "{") // they continue the open object
	_, err = fmt.Fprintln(r.out, terminal.Escape(members))
	return err
}

// summarise describes the coverage: below a table, or else on standard error.
func (r *report) summarise() error {
	lines := describeCoverage(&r.coverage, r.query.Status)
	if !r.isTable() {
		fmt.Fprint(r.env.Err, terminal.PrintableLines(lines))
		return nil
	}
	if r.rows > 0 {
		lines = slices.Insert(lines, 0, "")
	}
	if hint := r.nextStep(); hint != "" {
		lines = append(lines, hint)
	}
	return r.env.Print(terminal.PrintableLines(lines))
}

// nextStep returns the hint below a table. After an empty table, it warns that a name may be wrong.
func (r *report) nextStep() string {
	counts := r.coverage.Counts
	hasHiddenFindings := counts != nil && *counts != fleetapi.Counts{}
	switch {
	case r.rows > 0:
		return r.hint
	case r.query.System != "" && r.coverage.Covered == 0:
		return "A system's name must match in full; 'testudo fleet systems' lists the names."
	case hasHiddenFindings, r.coverage.UncoveredMatches != nil, r.query.Package == "" && r.query.Update == "":
		return ""
	case counts != nil:
		return "The name must match in full; 'testudo vulnerabilities --match TEXT' finds a part."
	}
	return "The name must match in full; * stands for any text."
}

// addCoverage records the coverage of a list, and keeps the lacks of earlier lists.
func (r *report) addCoverage(c fleetapi.Coverage) {
	for _, earlier := range r.coverage.Lacks {
		if !slices.ContainsFunc(c.Lacks, func(l fleetapi.Lack) bool { return l.Reason == earlier.Reason }) {
			c.Lacks = append(c.Lacks, earlier)
		}
	}
	c.IsImpaired = c.IsImpaired || r.coverage.IsImpaired
	r.coverage = c
}

// list prints the answer to one question.
type list[R fleetapi.Row] struct {
	question fleetapi.Question[R]
	noun     string // for one row
	columns  []terminal.Column
	cells    func(R) []string
	footnote func(R) string // a line below the table; may be nil
}

// print writes the rows in the format that the flags select.
func (l list[R]) print(r *report) error {
	switch {
	case r.flags.CSV:
		coverage, err := fleetapi.WriteCSV(r.env.Ctx, r.call, string(l.question), r.query, r.out)
		r.addCoverage(coverage)
		return err
	case r.flags.JSON:
		return l.printMembers(r, "items", "total")
	}
	return l.printTable(r)
}

// read passes the rows within --limit to visit, and returns the number of all rows.
func (l list[R]) read(r *report, visit func(R) error) (total int, err error) {
	limit := r.flags.limit()
	if limit == 0 {
		coverage, err := fleetapi.Each(r.env.Ctx, r.call, l.question, r.query, func(row R) error {
			total++
			return visit(row)
		})
		r.addCoverage(coverage)
		return total, err
	}
	query := r.query
	query.Limit = limit
	page, err := fleetapi.Ask(r.env.Ctx, r.call, l.question, query)
	if err != nil {
		return 0, err
	}
	r.addCoverage(page.Coverage)
	for _, row := range page.Items {
		if err := visit(row); err != nil {
			return 0, err
		}
	}
	return page.Total, nil
}

// printMembers writes the rows and their number as two members of the report's JSON object.
func (l list[R]) printMembers(r *report, rowsName, totalName string) error {
	head := fmt.Sprintf("%q:[", rowsName) // held back, so that a refused question prints nothing
	if !r.isObjectOpen {
		head = "{" + head
	}
	r.isObjectOpen = true
	r.query.NamesAll = true
	separator := "\n"
	total, err := l.read(r, func(row R) error {
		fmt.Fprint(r.out, head, separator)
		head = ""
		separator = ",\n"
		return writeRow(r.out, row, "")
	})
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(r.out, "%s],\n%q:%d,\n", head, totalName, total)
	return err
}

// printLines writes one JSON object a line.
func (l list[R]) printLines(r *report) error {
	total, err := l.read(r, func(row R) error { return writeRow(r.out, row, "\n") })
	if limit := r.flags.limit(); limit > 0 && total > limit {
		r.env.Note("%s", l.count(limit, total))
	}
	return err
}

func writeRow[R fleetapi.Row](w *bufio.Writer, row R, end string) error {
	text, err := json.Marshal(row)
	if err != nil {
		return err
	}
	_, err = fmt.Fprint(w, terminal.Escape(string(text)), end)
	return err
}

// printTable writes tables of at most terminal.PageRows rows.
func (l list[R]) printTable(r *report) error {
	var rows [][]string
	var footnotes strings.Builder
	shown := 0
	total, err := l.read(r, func(row R) (err error) {
		if len(rows) == terminal.PageRows {
			_, err = fmt.Fprint(r.out, command.SparseTable(l.columns, rows, r.width))
			rows = nil
		}
		rows = append(rows, l.cells(row))
		if l.footnote != nil {
			fmt.Fprintln(&footnotes, terminal.Printable(l.footnote(row)))
		}
		shown++
		return err
	})
	if err != nil {
		return err
	}
	r.rows += shown
	switch covered := r.coverage.Covered; {
	case shown > 0:
		table := command.SparseTable(l.columns, rows, r.width)
		_, err = fmt.Fprintf(r.out, "%s%s\n%s", table, l.count(shown, total), &footnotes)
	case r.coverage.UncoveredMatches != nil: // the summary begins with that
	case r.coverage.IsCheckUnknown(): // the summary says so
	case covered > 0 && r.coverage.Counts != nil && r.coverage.HasUncovered():
		_, err = fmt.Fprintf(r.out, "No matching %ss among the covered packages of %s.\n",
			l.noun, terminal.Plural(covered, "agent"))
	case covered > 0:
		_, err = fmt.Fprintf(r.out, "No matching %ss for the %s that the answer covers.\n",
			l.noun, terminal.Plural(covered, "agent"))
	}
	return err
}

func (l list[R]) count(shown, total int) string {
	if shown < total {
		return fmt.Sprintf("%d of %s; --limit 0 shows all.", shown, terminal.Plural(total, l.noun))
	}
	return terminal.Plural(shown, l.noun) + "."
}

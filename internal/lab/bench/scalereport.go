package bench

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/platform/terminal"
)

// ScaleReport is the result of Scale.
type ScaleReport struct {
	Machine    Machine       `json:"machine"`
	Programs   []string      `json:"programs"` // "" is this program
	Figures    []ScaleFigure `json:"figures"`
	Unmeasured []Unmeasured  `json:"not_measured,omitempty"`
}

// ScaleFigure is one measured value of one program.
type ScaleFigure struct {
	Name    string   `json:"name"`
	Size    string   `json:"size"` // such as "10000 agents"
	Program string   `json:"program"`
	Value   float64  `json:"value"`
	Unit    string   `json:"unit"`             // "s", "B", "%", "times", or empty for a count
	Goal    *float64 `json:"goal,omitempty"`   // the highest value that meets the goal
	Result  string   `json:"result,omitempty"` // "met" or "missed"; empty without a goal

	constant bool // see quantity.constant
}

// Unmeasured describes a cluster whose remaining figures are missing.
type Unmeasured struct {
	Cluster     string `json:"cluster"`
	Reason      string `json:"reason"`
	Unsupported bool   `json:"unsupported"` // the machine doesn't allow the measurement; nothing has failed
}

// quantity describes a line of the report.
type quantity struct {
	name, unit string
	goal       float64 // the highest value that meets the goal, or noGoal
	constant   bool    // the value must not grow with the number of agents
}

const noGoal = -1

func (q quantity) figure(program, size string, value float64) ScaleFigure {
	f := ScaleFigure{Name: q.name, Size: size, Program: program, Value: value, Unit: q.unit, constant: q.constant}
	if q.goal != noGoal {
		f.Goal, f.Result = &q.goal, "met"
		if value > q.goal {
			f.Result = "missed"
		}
	}
	return f
}

// addGrowth compares the largest fleet with the smallest, for each figure that must not grow.
func (r *ScaleReport) addGrowth() {
	measured := r.Figures
	for i, first := range measured {
		same := func(f ScaleFigure) bool { return f.Name == first.Name && f.Program == first.Program }
		if !first.constant || first.Value <= 0 || slices.ContainsFunc(measured[:i], same) {
			continue
		}
		for _, last := range slices.Backward(measured[i+1:]) {
			if same(last) {
				size := strings.TrimSuffix(last.Size, "agents") + "to " + first.Size
				r.Figures = append(r.Figures, quantity{name: first.Name, unit: "times", goal: 2}.figure(first.Program, size, last.Value/first.Value))
				break
			}
		}
	}
}

// OK reports whether no measurement has failed. A missed goal is no failure, because most
// figures depend on the machine.
func (r *ScaleReport) OK() bool {
	return !slices.ContainsFunc(r.Unmeasured, func(u Unmeasured) bool { return !u.Unsupported })
}

// Table formats the report as a text table with two columns for each program.
func (r *ScaleReport) Table(width int) string {
	columns := tableColumns(2, "measurement", "size", "goal")
	for _, program := range r.Programs {
		columns = append(columns, terminal.Column{Title: programName(program), Right: true}, terminal.Column{})
	}
	var rows [][]string
	for _, f := range r.Figures {
		at := slices.IndexFunc(rows, func(row []string) bool { return row[0] == f.Name && row[1] == f.Size })
		if at < 0 {
			at = len(rows)
			for i, row := range rows { // keep the sizes of one measurement together
				if row[0] == f.Name {
					at = i + 1
				}
			}
			rows = slices.Insert(rows, at, append([]string{f.Name, f.Size}, make([]string, len(columns)-2)...))
		}
		if f.Goal != nil {
			rows[at][2] = f.format(*f.Goal)
		}
		copy(rows[at][3+2*slices.Index(r.Programs, f.Program):], []string{f.format(f.Value), f.Result})
	}
	var text strings.Builder
	text.WriteString(terminal.Table(columns, rows, width))
	for _, u := range r.Unmeasured {
		fmt.Fprintf(&text, "Not measured: %s: %s\n", u.Cluster, u.Reason)
	}
	return text.String()
}

func programName(path string) string { return cmp.Or(path, "this program") }

// format returns a value with the figure's unit. Sizes are decimal, like their goals.
func (f *ScaleFigure) format(value float64) string {
	unit := f.Unit
	switch {
	case unit == "":
		return fmt.Sprintf("%.0f", value)
	case unit == "s" && value < 1:
		value, unit = value*1000, "ms"
	case unit == "B":
		for _, larger := range []string{"kB", "MB", "GB"} {
			if value >= 1000 {
				value, unit = value/1000, larger
			}
		}
	}
	if value >= 100 {
		return fmt.Sprintf("%.0f %s", value, unit)
	}
	return fmt.Sprintf("%.3g %s", value, unit)
}

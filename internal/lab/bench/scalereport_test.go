package bench

import (
	"strings"
	"testing"
)

func TestScaleReport_ComparesWithGoals(t *testing.T) {
	cpu, memory := quantity{"change", "s", 0.005, true}, quantity{name: "memory", unit: "B", goal: noGoal}
	r := ScaleReport{Programs: []string{"new", "old"}, Figures: []ScaleFigure{
		cpu.figure("new", "10 agents", 0.004), memory.figure("new", "10 agents", 999), cpu.figure("old", "10 agents", 0.1),
		cpu.figure("new", "1000 agents", 0.005), memory.figure("new", "1000 agents", 2.1e9), cpu.figure("old", "1000 agents", 8.8),
	}}
	r.addGrowth()
	want := []string{
		"change 10 agents 5 ms 4 ms met 100 ms missed",
		"change 1000 agents 5 ms 5 ms met 8.8 s missed",
		"change 1000 to 10 agents 2 times 1.25 times met 88 times missed",
		"memory 10 agents 999 B",
		"memory 1000 agents 2.1 GB",
	}
	if got := strings.Join(strings.Fields(r.Table(0)), " "); !strings.HasSuffix(got, strings.Join(want, " ")) {
		t.Errorf("table:\n%s", r.Table(0))
	}
}

package faults

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
)

// editSteps are an operator's mistakes with files. Each step ends with the repair.
func (w *truth) editSteps() []truthStep {
	hasWorker := w.hasMaster() && len(w.selectMachines((*machine).isPresent)) > 1
	return []truthStep{
		{"empty-settings", w.hasMaster(), w.emptySettings},
		{"misplace-rule", hasWorker, w.misplaceRule},
	}
}

// awaitStatus waits until the status at m has a text, or no longer has it.
func (w *truth) awaitStatus(m *machine, text string, want bool) {
	check.Within(w.t, settleTime, func() string {
		if output, _ := m.command("status", "--json"); strings.Contains(output, text) != want {
			return fmt.Sprintf("%q should be in the status (%t): %s", text, want, output)
		}
		return ""
	})
}

// emptySettings empties the master's testudo.yaml, which must change no other node's.
func (w *truth) emptySettings() {
	master := w.master()
	before := map[*machine]string{}
	for _, m := range w.selectMachines((*machine).isPresent) {
		before[m] = e2e.ReadFile(m.Node, layout.Settings)
	}
	e2e.Put(w.t, master.Node, layout.Settings, "")
	w.awaitStatus(master, layout.Settings+" was emptied", true)
	for m, text := range before {
		if m != master && e2e.ReadFile(m.Node, layout.Settings) != text {
			w.t.Errorf("the emptied file has changed the settings of %s", m.Name)
		}
	}
	e2e.Put(w.t, master.Node, layout.Settings, before[master])
	w.awaitStatus(master, "was emptied", false)
}

// misplaceRule saves a rule on a node that isn't the master. The master's status must lead to its copy.
func (w *truth) misplaceRule() {
	const path = "etc/rules/misplaced.xml"
	const rule = `<group name="shop,"><rule id="100539" level="3"><match>^misplaced</match><description>Misplaced.</description></rule></group>`
	master := w.master()
	workers := w.selectMachines(func(m *machine) bool { return m != master && m.isPresent() })
	worker := workers[len(w.story)%len(workers)]
	e2e.Put(w.t, worker.Node, path, rule)
	w.awaitStatus(master, path+" is saved as "+layout.UndoneDir, true)
	copies, _ := filepath.Glob(filepath.Join(worker.Home, layout.UndoneDir, "*", path))
	if len(copies) != 1 || e2e.ReadFile(worker.Node, strings.TrimPrefix(copies[0], worker.Home)) != rule {
		w.t.Fatalf("%s should have one whole copy: %q", worker.Name, copies)
	}
	check.Must(w.t, os.Remove(copies[0]))
	w.awaitStatus(master, path+" is saved", false)
}

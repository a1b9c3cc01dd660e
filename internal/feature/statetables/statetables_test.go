package statetables

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/distinct"
	"testudo/internal/testkit/docpage"
)

const root = "../../.."

func TestAll_AreComplete(t *testing.T) {
	for _, d := range All() {
		isStored := d.HasFile() || d.Storage == ledger.LedgerOnly
		isStoresReaction := slices.Contains([]ledger.Reaction{ledger.RefuseToStart, ledger.AwaitRepair, ledger.SetAside}, d.IfUnreadable)
		for lack, holds := range map[string]bool{
			"a Name of its own":                   d.Name != "" && All().Find(d.Name) == d,
			"Holds":                               d.Holds != "",
			"a Storage":                           d.Storage != 0,
			"OnRestore":                           d.OnRestore.Text != "",
			"IfLost":                              strings.HasSuffix(d.IfLost, "."),
			"IfUnreadable":                        d.IfUnreadable != "" || d.Storage == ledger.LedgerOnly,
			"one of a Store's reactions":          isStoresReaction || !d.HasFile(),
			"a Check":                             d.Check != nil || !d.HasFile(),
			"GoBack, because its files go back":   isStored || strings.HasPrefix(d.OnRestore.Text, ledger.GoBack.Text),
			"a name that no other file's row has": !d.HasFile() || rowOf(d.Path()) == layout.TableFiles,
		} {
			if !holds {
				t.Errorf("the declaration of %q needs %s", d.Name, lack)
			}
		}
	}
}

func rowOf(name string) string {
	row, _ := layout.Find(name)
	return row.Pattern
}

// copiesOf says which nodes have a kind of state.
func copiesOf(d *ledger.Declaration) string {
	switch {
	case d.Storage == ledger.NodeTable && !d.OnWorkers:
		return "each node its own"
	case d.Storage == ledger.NodeTable, d.Storage == ledger.OutsideLedger:
		return "all nodes, outside the ledger"
	case d.OnWorkers && d.Storage == ledger.MasterTable:
		return "standbys; in part workers"
	case d.OnWorkers:
		return "all nodes"
	}
	return "standbys"
}

func TestDocs_State(t *testing.T) {
	var full strings.Builder
	full.WriteString("| Name | Holds | Copies | At a restore | If recent changes are lost | If its file is unreadable |\n|---|---|---|---|---|---|\n")
	for _, d := range All() {
		name := "`" + string(d.Name) + "`"
		if d.HasFile() {
			name += " ¹"
		}
		fmt.Fprintf(&full, "| %s | %s | %s | %s | %s | %s |\n",
			name, d.Holds, copiesOf(d), d.OnRestore.Text, strings.ReplaceAll(d.IfLost, " too:", ":"), cmp.Or(d.IfUnreadable, "it has none"))
	}
	docpage.Check(t, root+"/docs/reference/state.md", "state", full.String())
}

// TestDocs_Architecture checks the summary, which has a row for each combination of copies and rule.
func TestDocs_Architecture(t *testing.T) {
	var rows []string
	names := map[string][]string{}
	for _, d := range All() {
		row := copiesOf(d) + " | " + d.OnRestore.Text
		rows = distinct.Append(rows, row)
		names[row] = append(names[row], "`"+string(d.Name)+"`")
	}
	table := "| State | Copies | At a restore |\n|---|---|---|\n"
	for _, row := range rows {
		table += "| " + strings.Join(names[row], ", ") + " | " + row + " |\n"
	}
	docpage.Check(t, root+"/ARCHITECTURE.md", "state", table)
}

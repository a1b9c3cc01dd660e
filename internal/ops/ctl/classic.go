package ctl

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"testudo/internal/cluster/exchange/nodeinfo"
)

// ClassicNodes formats a table of nodes as Wazuh's cluster_control does.
func ClassicNodes(nodes []nodeinfo.Node) string {
	rows := make([][]string, 0, len(nodes)+1)
	rows = append(rows, []string{"NAME", "TYPE", "VERSION", "ADDRESS"})
	for _, n := range nodes {
		rows = append(rows, []string{n.Name, n.Type, n.Version, n.Address})
	}
	return classicTable(rows)
}

// ClassicAgents formats a table of agents as Wazuh's cluster_control does.
func ClassicAgents(agents []Agent) string {
	rows := make([][]string, 0, len(agents)+1)
	rows = append(rows, []string{"ID", "NAME", "IP", "STATUS", "VERSION", "NODE NAME"})
	for _, a := range agents {
		row := []string{a.ID, a.Name, a.IP, a.Status, a.Version, a.Node}
		for i := range row {
			row[i] = cmp.Or(row[i], "unknown")
		}
		rows = append(rows, row)
	}
	return classicTable(rows)
}

// classicTable pads every column, including the last, to its longest cell plus two
// spaces.
func classicTable(rows [][]string) string {
	widths := make([]int, len(rows[0]))
	for _, row := range rows {
		for i, cell := range row {
			row[i] = printable(cell)
			widths[i] = max(widths[i], utf8.RuneCountInString(row[i])+2)
		}
	}
	var b strings.Builder
	for _, row := range rows {
		for i, cell := range row {
			fmt.Fprintf(&b, "%-*s", widths[i], cell)
		}
		b.WriteByte('\n')
	}
	return b.String()
}

// ClassicHealth formats the health of the nodes like `cluster_control -i`.
func ClassicHealth(cluster string, h nodeinfo.Health) string {
	var b strings.Builder
	fmt.Fprintf(&b, "Cluster name: %s\n\nLast completed synchronization for connected nodes (%d):\n", printable(cluster), h.Workers)
	for _, n := range byName(h.Nodes) {
		if s := n.Status; s != nil {
			fmt.Fprintf(&b, "    %s (%s): Integrity check: %s | Integrity sync: %s | Agents-info: %s | Agent-groups: %s | Agent-groups full: %s | Last keep alive: %s.\n",
				printable(n.Name), printable(n.Address), classicDate(s.Check.Ended), classicDate(s.Sync.Ended), classicDate(s.AgentInfo.Ended), classicDate(s.Groups.Ended),
				classicDate(s.FullGroups.Ended), classicDate(s.LastKeepAlive))
		}
	}
	return b.String() + "\n"
}

// ClassicHealthMore formats the health of the nodes like `cluster_control -i more`.
func ClassicHealthMore(cluster string, h nodeinfo.Health) string {
	var b strings.Builder
	fmt.Fprintf(&b, "Cluster name: %s\n\nConnected nodes (%d):\n", printable(cluster), h.Workers)
	for _, n := range byName(h.Nodes) {
		fmt.Fprintf(&b, "\n    %s (%s)\n        Version: %s\n        Type: %s\n        Active agents: %d\n",
			printable(n.Name), printable(n.Address), printable(n.Version), printable(n.Type), n.ActiveAgents)
		if n.Status != nil {
			classicStatus(&b, n.Status)
		}
	}
	return b.String() + "\n"
}

func classicStatus(b *strings.Builder, s *nodeinfo.Status) {
	b.WriteString("        Status:\n")
	fmt.Fprintf(b, "            Last keep Alive:\n                Last received: %s.\n", classicDate(s.LastKeepAlive))
	fmt.Fprintf(b, "            Integrity check:\n                Last integrity check: %s.\n                Permission to check integrity: %s.\n",
		classicSpan(s.Check), pythonBool(s.IntegrityFree))
	fmt.Fprintf(b, "            Integrity sync:\n                Last integrity synchronization: %s.\n                Synchronized files: Shared: %d | Missing: %d | Extra: %d.\n",
		classicSpan(s.Sync), s.Files.Shared, s.Files.Missing, s.Files.Extra)
	transfer := func(title string, t nodeinfo.Transfer) {
		fmt.Fprintf(b, "            %s:\n                Last synchronization: %s.\n                Number of synchronized chunks: %d.\n", title, classicSpan(t.Span), t.Chunks)
	}
	transfer("Agents-info", s.AgentInfo)
	fmt.Fprintf(b, "                Permission to synchronize agent-info: %s.\n", pythonBool(s.AgentInfoFree))
	transfer("Agents-groups", s.Groups)
	transfer("Agents-groups full", s.FullGroups)
}

func byName(nodes []nodeinfo.NodeHealth) []nodeinfo.NodeHealth {
	return slices.SortedFunc(slices.Values(nodes), func(a, b nodeinfo.NodeHealth) int { return strings.Compare(a.Name, b.Name) })
}

func pythonBool(b bool) string {
	if b {
		return "True"
	}
	return "False"
}

func classicDate(t time.Time) string {
	if t.IsZero() {
		return "n/a"
	}
	return t.UTC().Format("2006-01-02T15:04:05.000000Z")
}

// classicSpan formats the duration of s, followed by its start and end.
func classicSpan(s nodeinfo.Span) string {
	took := "n/a"
	if !s.Started.IsZero() && !s.Ended.IsZero() {
		took = seconds(s.Ended.Sub(s.Started))
	}
	return fmt.Sprintf("%s (%s - %s)", took, classicDate(s.Started), classicDate(s.Ended))
}

// seconds formats a duration in seconds with one to three decimals. The minimum is
// 0.001s.
func seconds(d time.Duration) string {
	text := strconv.FormatFloat(max(math.RoundToEven(d.Seconds()*1000)/1000, 0.001), 'f', -1, 64)
	if !strings.Contains(text, ".") {
		text += ".0"
	}
	return text + "s"
}

// printable replaces unprintable characters with '?', so that names from other machines
// can't send escape sequences to the terminal.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		if strconv.IsPrint(r) {
			return r
		}
		return '?'
	}, text)
}

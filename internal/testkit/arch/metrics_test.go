package arch

import (
	"fmt"
	"go/ast"
	"regexp"
	"slices"
	"sort"
	"strings"
	"testing"

	"testudo/internal/testkit/docpage"
)

// metricTypes maps the methods of status.MetricSet and status.Samples to the type of
// their metric.
var metricTypes = map[string]string{"Counter": "counter", "Counters": "counter", "Gauge": "gauge", "Histogram": "histogram"}

// labelName matches an argument that names a label: "NAME" or status.By("NAME").
var labelName = regexp.MustCompile(`^(?:(?:status\.)?By\()?"(\w+)"`)

// TestDocs_Metrics checks that docs/reference/metrics.md lists every metric. It reads the
// source, because a registry shows many metrics only once they have a value.
func TestDocs_Metrics(t *testing.T) {
	m := thisModule(t)
	var rows []string
	m.each(func(s *source) {
		if s.test {
			return
		}
		for node := range ast.Preorder(s.tree) {
			if row := metricRow(node); row != "" {
				rows = append(rows, row)
			}
		}
	})
	sort.Strings(rows)
	const head = "| Metric | Type | Labels | Meaning |\n|---|---|---|---|\n"
	docpage.Check(t, root+"/docs/reference/metrics.md", "metrics", head+strings.Join(slices.Compact(rows), ""))
}

// metricRow returns the table row for a call that declares or measures a metric, and ""
// for any other node.
func metricRow(node ast.Node) string {
	call, ok := node.(*ast.CallExpr)
	if !ok || len(call.Args) < 2 || len(stringLiterals(call.Args[0])) == 0 {
		return ""
	}
	method, ok := call.Fun.(*ast.SelectorExpr)
	if !ok || metricTypes[method.Sel.Name] == "" {
		return ""
	}
	var labels []string
	for _, arg := range call.Args[2:] {
		if match := labelName.FindStringSubmatch(exprText(arg)); match != nil {
			labels = append(labels, "`"+match[1]+"`")
		}
	}
	return fmt.Sprintf("| `%s` | %s | %s | %s |\n",
		literalText(call.Args[0]), metricTypes[method.Sel.Name], strings.Join(labels, ", "), docpage.Escape(literalText(call.Args[1])))
}

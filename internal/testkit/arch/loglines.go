package arch

import (
	"fmt"
	"go/ast"
	"go/token"
	"strconv"
	"strings"
)

// placeholder stands for the varying part of a log line that the manual quotes.
const placeholder = "…"

// checkLogLines reports log lines that a Markdown page quotes but that don't exist in
// the code. The argument "literals" holds all string literals of the code.
//
// It checks the code spans in the first column of each table whose first heading is
// "Line". It splits each span at "…", and each part must occur in some literal. A span
// that ends in "=", such as `name=`, names a log attribute and isn't checked.
func checkLogLines(name, text string, literals []string) (problems []string) {
	code := strings.Join(literals, "\n")
	inTable, quoted := false, 0
	for i, row := range strings.Split(text, "\n") {
		inTable = strings.HasPrefix(row, "| Line |") || inTable && strings.HasPrefix(row, "|")
		if !inTable {
			continue
		}
		cell, _, _ := strings.Cut(row[1:], " | ")
		for _, span := range codeSpan.FindAllString(cell, -1) {
			line := strings.ReplaceAll(strings.Trim(span, "`"), `\|`, "|")
			if strings.HasSuffix(line, "=") {
				continue
			}
			quoted++
			for part := range strings.SplitSeq(line, placeholder) {
				if part = strings.TrimSpace(part); !strings.Contains(code, part) {
					problems = append(problems, fmt.Sprintf("%s:%d: no string in the code has %q", name, i+1, part))
				}
			}
		}
	}
	if quoted == 0 {
		problems = append(problems, name+" quotes no log line")
	}
	return problems
}

// stringLiterals returns the string literals below node. Literals that are joined with
// + count as one, so that a long message may span several lines of code.
func stringLiterals(node ast.Node) (literals []string) {
	ast.Inspect(node, func(n ast.Node) bool {
		if expr, ok := n.(ast.Expr); ok {
			if text := literalText(expr); strings.Trim(text, "\n") != "" {
				literals = append(literals, text)
			}
		}
		return true
	})
	return literals
}

// literalText returns the text of a string literal or of a concatenation. An operand
// that isn't a literal becomes a newline, so that no quoted log line can match across
// it.
func literalText(expr ast.Expr) string {
	switch e := expr.(type) {
	case *ast.BasicLit:
		if text, err := strconv.Unquote(e.Value); err == nil && e.Kind == token.STRING {
			return text
		}
	case *ast.BinaryExpr:
		if e.Op == token.ADD {
			return literalText(e.X) + literalText(e.Y)
		}
	}
	return "\n"
}

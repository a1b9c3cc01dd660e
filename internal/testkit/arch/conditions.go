package arch

import (
	"cmp"
	"fmt"
	"go/ast"
	"slices"
	"strings"
)

// severities maps the constants of package status to their names in the reference.
var severities = map[string]string{"status.Warning": "warning", "status.Critical": "critical"}

// condition is a status.Declaration literal. A field that is missing or not constant is empty.
type condition struct {
	position  string
	name      string
	subject   string
	severity  string
	title     string
	meaning   string // the variable's doc comment after "NAME means that", on one line
	coveredBy []string
}

// conditions returns the health conditions that are declared outside tests, sorted by name.
func (m *project) conditions() (list []condition) {
	m.each(func(s *source) {
		if s.test {
			return
		}
		meanings := meaningsOf(s.tree)
		for node := range ast.Preorder(s.tree) {
			literal, ok := node.(*ast.CompositeLit)
			if !ok || literal.Type == nil || len(literal.Elts) == 0 || exprText(literal.Type) != "status.Declaration" {
				continue
			}
			c := parseCondition(literal)
			c.position = m.position(literal)
			c.meaning = meanings[literal]
			list = append(list, c)
		}
	})
	slices.SortStableFunc(list, func(a, b condition) int { return cmp.Compare(a.name, b.name) })
	return list
}

// meaningsOf maps the value of each package-level variable to the text that follows
// "NAME means that" in its doc comment.
func meaningsOf(file *ast.File) map[ast.Expr]string {
	meanings := map[ast.Expr]string{}
	for _, decl := range file.Decls {
		group, ok := decl.(*ast.GenDecl)
		if !ok {
			continue
		}
		for _, spec := range group.Specs {
			variable, ok := spec.(*ast.ValueSpec)
			if !ok || len(variable.Values) != 1 {
				continue
			}
			words := strings.Fields(cmp.Or(variable.Doc, group.Doc).Text())
			if text, ok := strings.CutPrefix(strings.Join(words, " "), variable.Names[0].Name+" means that "); ok {
				meanings[variable.Values[0]] = text
			}
		}
	}
	return meanings
}

func parseCondition(literal *ast.CompositeLit) (c condition) {
	for _, element := range literal.Elts {
		field, ok := element.(*ast.KeyValueExpr)
		if !ok {
			continue
		}
		switch exprText(field.Key) {
		case "Name":
			c.name = constantText(field.Value)
		case "Subject":
			c.subject = constantText(field.Value)
		case "Severity":
			c.severity = severities[exprText(field.Value)]
		case "Title":
			c.title = constantText(field.Value)
		case "CoveredBy":
			c.coveredBy = stringLiterals(field.Value)
		}
	}
	return c
}

// constantText returns the text of an expression that has only string literals, and otherwise "".
func constantText(expr ast.Expr) string {
	text := literalText(expr)
	if strings.Contains(text, "\n") {
		return ""
	}
	return text
}

// checkConditions reports the declarations in a sorted list that are incomplete or repeated, or
// that refer to an undeclared condition.
func checkConditions(list []condition) (problems []string) {
	for i, c := range list {
		report := func(problem string) {
			problems = append(problems, fmt.Sprintf("%s: condition %q %s", c.position, c.name, problem))
		}
		if c.name == "" {
			report("needs a string literal as its Name")
		} else if i > 0 && list[i-1].name == c.name {
			report("is already declared at " + list[i-1].position)
		}
		if c.severity == "" {
			report("needs status.Warning or status.Critical as its Severity")
		}
		if c.title == "" || strings.HasSuffix(c.title, ".") {
			report("needs a string literal without a full stop as its Title")
		}
		if c.meaning == "" {
			report("needs a package-level variable whose comment begins 'NAME means that'")
		}
		for _, name := range c.coveredBy {
			if !isDeclared(list, name) {
				report("is covered by " + name + ", which isn't declared")
			}
		}
	}
	return problems
}

// isDeclared reports whether a name, with or without its subject, belongs to a listed condition.
func isDeclared(list []condition, name string) bool {
	return slices.ContainsFunc(list, func(c condition) bool {
		return name == c.name || c.subject != "" && strings.HasPrefix(name, c.name)
	})
}

package apidocs

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/api/contract"
	"testudo/internal/installation/errcode"
)

// reference holds the API contract, prepared for the templates of the API reference pages.
type reference struct {
	Version  string
	Lead     string // the introduction's first paragraph
	Topics   []topic
	Sections []section
	byID     map[string]*operation
}

// topic is a part of the introduction.
type topic struct {
	Heading    string
	Paragraphs []string
}

// section holds the operations of one tag.
type section struct {
	Name, Description string
	Operations        []*operation
}

type operation struct {
	*contract.Operation
	Summary, Description string
	Parameters           []field
	BodyDescription      string
	BodyFields           []field
	Responses            []outcome
	AnswerFields         []field
	Errors, ItemErrors   []outcome

	words string // the lower-case text that a search looks in
}

// field describes a parameter, or a member of a body or an answer.
type field struct {
	Name        string // nested members have a path, such as "data.affected_items[].id"
	Type        string
	Description string
	Rules       []string // sentences about limits, format and default
	Choices     []string // the values to offer in the form
	Required    bool
}

// outcome is an HTTP status or an error number, with its meaning.
type outcome struct{ Number, Text string }

func newReference(doc node) *reference {
	r := &reference{Version: doc.get("info", "version").text(), byID: make(map[string]*operation)}
	parts := strings.Split(doc.get("info", "description").text(), "\n\n## ")
	r.Lead = parts[0]
	for _, part := range parts[1:] {
		paragraphs := strings.Split(part, "\n\n")
		r.Topics = append(r.Topics, topic{paragraphs[0], paragraphs[1:]})
	}
	for _, tag := range doc.get("tags").items() {
		s := section{Name: tag.get("name").text(), Description: tag.get("description").text()}
		for _, op := range contract.All() {
			if op.Tag == s.Name {
				r.byID[op.ID] = newOperation(op, doc.get("paths", op.Path, strings.ToLower(op.Method)))
				s.Operations = append(s.Operations, r.byID[op.ID])
			}
		}
		r.Sections = append(r.Sections, s)
	}
	return r
}

func newOperation(table *contract.Operation, n node) *operation {
	op := &operation{
		Operation: table, Summary: n.get("summary").text(), Description: n.get("description").text(),
		BodyDescription: n.get("requestBody", "description").text(),
		BodyFields:      appendMembers(nil, "", n.get("requestBody", "content", "application/json", "schema")),
		AnswerFields:    appendMembers(nil, "", n.get("responses", "200", "content", "application/json", "schema")),
		Errors:          errorsOf(n.get("x-errors")), ItemErrors: errorsOf(n.get("x-item-errors")),
	}
	words := slices.Concat([]string{op.ID, op.String(), op.Tag, op.Summary, op.Description}, op.Actions)
	var general []field // almost every operation has these, so they come last
	for _, p := range n.get("parameters").items() {
		f := newField(p.get("name").text(), p.get("schema"))
		f.Description, f.Required = p.get("description").text(), p.get("required").text() == "true"
		if f.Name == "pretty" || f.Name == "wait_for_complete" {
			general = append(general, f)
		} else {
			op.Parameters = append(op.Parameters, f)
		}
	}
	op.Parameters = append(op.Parameters, general...)
	for status, response := range n.get("responses").entries() {
		op.Responses = append(op.Responses, outcome{status, response.resolve().get("description").text()})
	}
	op.words = strings.ToLower(strings.ReplaceAll(strings.Join(words, " "), "`", ""))
	return op
}

func errorsOf(numbers node) []outcome {
	list := numbers.texts()
	errs := make([]outcome, 0, len(list))
	for _, number := range list {
		code, _ := strconv.Atoi(number) // can't fail: a test validates the contract's error numbers
		errs = append(errs, outcome{number, errcode.Code(code).Text()})
	}
	return errs
}

// appendMembers appends the members of an object, each followed by its own members.
func appendMembers(fields []field, prefix string, schema node) []field {
	for _, part := range schema.get("allOf").items() {
		fields = appendMembers(fields, prefix, part)
	}
	for name, member := range schema.get("properties").entries() {
		member = member.resolve()
		f := newField(prefix+name, member)
		f.Required = slices.Contains(schema.get("required").texts(), name)
		fields = append(fields, f)
		fields = appendMembers(fields, f.Name+".", member)
		fields = appendMembers(fields, f.Name+"[].", member.get("items"))
		fields = appendMembers(fields, f.Name+".*.", member.get("additionalProperties"))
	}
	return fields
}

func newField(name string, schema node) field {
	f := field{Name: name, Type: typeOf(schema), Description: schema.get("description").text(), Choices: schema.get("enum").texts()}
	if f.Type == "boolean" {
		f.Choices = []string{"true", "false"}
	}
	formats := node{schema.root, schema.root}.get("x-formats")
	for _, s := range []node{schema, schema.get("items")} {
		if choices := s.get("enum").texts(); choices != nil {
			f.Rules = append(f.Rules, "Values: `"+strings.Join(choices, "`, `")+"`.")
		}
		if format := formats.get(s.get("format").text()).text(); format != "" {
			f.Rules = append(f.Rules, "Format: "+format)
		}
		for _, rule := range [][2]string{
			{"minimum", "At least %s."}, {"maximum", "At most %s."},
			{"minLength", "Minimum length %s."}, {"maxLength", "Maximum length %s."}, {"default", "Default: `%s`."},
		} {
			if value := s.get(rule[0]).text(); value != "" {
				f.Rules = append(f.Rules, fmt.Sprintf(rule[1], value))
			}
		}
	}
	return f
}

func typeOf(schema node) string {
	switch kind := schema.get("type").text(); {
	case kind == "array":
		return typeOf(schema.get("items")) + " list"
	case schema.get("allOf").items() != nil:
		return "object"
	default:
		return cmp.Or(kind, "any")
	}
}

// search returns the sections with only the operations that contain every word of text.
func (r *reference) search(text string) []section {
	words := strings.Fields(strings.ToLower(text))
	var found []section
	for _, s := range r.Sections {
		s.Operations = slices.DeleteFunc(slices.Clone(s.Operations), func(op *operation) bool {
			return slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(op.words, word) })
		})
		if len(s.Operations) > 0 {
			found = append(found, s)
		}
	}
	return found
}

// Command returns a curl command for the operation, with the upper-case names of its
// required parameters in place of values.
func (op *operation) Command(origin string) string {
	target, separator := op.Path, "?"
	for _, p := range op.Params {
		if p.In == contract.InPath {
			target = strings.Replace(target, "{"+p.Name+"}", strings.ToUpper(p.Name), 1)
		} else if p.Required {
			target, separator = target+separator+p.Name+"="+strings.ToUpper(p.Name), "&"
		}
	}
	command := "curl"
	if strings.HasPrefix(origin, "https:") {
		command += " --cacert server.crt"
	}
	if op.IsLogin() {
		command += " -u USER"
	} else {
		command += ` -H "Authorization: Bearer $TOKEN"`
	}
	if op.Body != nil {
		command += fmt.Sprintf(" \\\n  -H 'Content-Type: %s' --data-binary @FILE", op.Body.ContentType)
	}
	return fmt.Sprintf("%s \\\n  -X %s '%s%s'", command, op.Method, origin, target)
}

// IsLogin reports whether the operation takes a password instead of a token.
func (op *operation) IsLogin() bool { return op.Credentials == contract.Basic }

// BodyOutline returns a JSON object with the body's required members and empty values, or
// "" if the body isn't JSON.
func (op *operation) BodyOutline() string {
	if op.Body == nil || op.Body.Type != contract.Object {
		return ""
	}
	return outline(op.Body.Schema)
}

func outline(s contract.Schema) string {
	if s.Type == contract.Array {
		return "[]"
	}
	if s.Type != contract.Object {
		return `""`
	}
	var members []string
	for _, m := range s.Members {
		if m.Required {
			members = append(members, strconv.Quote(m.Name)+": "+outline(m.Schema))
		}
	}
	return "{" + strings.Join(members, ", ") + "}"
}

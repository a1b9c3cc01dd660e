package main

import (
	"errors"
	"fmt"
	"go/format"
	"path"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// generator turns the nodes of the document into Go expressions. It collects errors
// instead of stopping at the first.
type generator struct {
	root *yaml.Node
	errs []error
}

// generate returns the source of table.go.
func generate(document []byte) ([]byte, error) {
	var file yaml.Node
	if err := yaml.Unmarshal(document, &file); err != nil {
		return nil, err
	}
	if len(file.Content) == 0 {
		return nil, errors.New("the document is empty")
	}
	g := &generator{root: file.Content[0]}

	var operations, actions, resources []string
	for template, methods := range entries(get(g.root, "paths")) {
		g.allowKeys(methods, "get put post delete")
		for method, op := range entries(methods) {
			operations = append(operations, g.operation(strings.ToUpper(method), template, op))
		}
	}
	for name, action := range entries(get(g.root, "x-action-catalogue")) {
		actions = append(actions, fmt.Sprintf("{%q, %q, %#v}", name, text(action, "description"), texts(action, "resources")))
	}
	for name, description := range entries(get(g.root, "x-resource-catalogue")) {
		resources = append(resources, fmt.Sprintf("{%q, %q}", name, description.Value))
	}

	var out strings.Builder
	out.WriteString("// Code generated from api/openapi.yaml by \"go generate\". DO NOT EDIT.\n\npackage contract\n\n")
	fmt.Fprintf(&out, "\nvar operations = []*Operation%s\n", block(operations))
	fmt.Fprintf(&out, "\nvar actions = []Action%s\n", block(actions))
	fmt.Fprintf(&out, "\nvar resources = []Resource%s\n", block(resources))
	if err := errors.Join(g.errs...); err != nil {
		return nil, err
	}
	return format.Source([]byte(out.String()))
}

func (g *generator) operation(method, template string, n *yaml.Node) string {
	g.allowKeys(n, "operationId tags summary description deprecated security parameters requestBody responses "+
		"x-experimental x-actions x-errors x-item-errors x-calls")
	var l literal
	l.text("ID", text(n, "operationId"))
	l.text("Method", method)
	l.text("Path", template)
	l.text("Tag", strings.Join(texts(n, "tags"), ", "))
	for _, requirement := range items(get(n, "security")) {
		if get(requirement, "password") != nil {
			l.code("Credentials", "Basic")
		}
	}
	declared := items(get(n, "parameters"))
	params := make([]string, 0, len(declared))
	for _, param := range declared {
		// Inline shared parameters in each operation. Go would copy a shared variable into
		// the table at every process start.
		params = append(params, g.param(g.resolve(param)))
	}
	l.slice("Params", "Param", params)
	l.code("Body", g.body(get(n, "requestBody")))
	for contentType := range entries(get(g.resolve(get(get(n, "responses"), "200")), "content")) {
		if contentType != "application/json" {
			l.text("RawType", contentType)
			break // the server chooses any other by the file's name
		}
	}
	declared = items(get(n, "x-calls"))
	calls := make([]string, 0, len(declared))
	for _, call := range declared {
		calls = append(calls, g.call(call))
	}
	l.slice("Calls", "Call", calls)
	l.texts("Actions", texts(n, "x-actions"))
	l.flag("Experimental", isTrue(n, "x-experimental"))
	l.flag("Deprecated", isTrue(n, "deprecated"))
	return block(l)
}

func (g *generator) param(n *yaml.Node) string {
	var l literal
	l.text("Name", text(n, "name"))
	l.text("In", g.choice(n, "in", "path query"))
	l.flag("Required", isTrue(n, "required"))
	l.code("Schema", g.schema(get(n, "schema")))
	return l.String()
}

func (g *generator) body(n *yaml.Node) string {
	if n == nil {
		return ""
	}
	var l literal
	l.flag("Required", isTrue(n, "required"))
	for contentType, media := range entries(get(n, "content")) {
		schema := g.resolve(get(media, "schema"))
		l.text("ContentType", contentType)
		l.flag("FreeForm", isTrue(schema, "additionalProperties"))
		l.code("Schema", g.schema(schema))
	}
	return "&Body" + l.String()
}

func (g *generator) schema(n *yaml.Node) string {
	n = g.resolve(n)
	g.allowKeys(n, "description example type format enum default minimum maximum minLength maxLength "+
		"items minItems properties required minProperties additionalProperties")
	if name := text(n, "format"); name != "" && get(get(g.root, "x-formats"), name) == nil {
		g.fail(n, "format %q isn't described under x-formats", name)
	}
	var l literal
	l.text("Type", text(n, "type"))
	l.text("Format", text(n, "format"))
	l.texts("Enum", texts(n, "enum"))
	l.text("Default", g.asJSON(n, "default"))
	if limit := text(n, "minimum"); limit != "" {
		l.code("Minimum", "Bound{true, "+limit+"}")
	}
	if limit := text(n, "maximum"); limit != "" {
		l.code("Maximum", "Bound{true, "+limit+"}")
	}
	l.code("MinLength", text(n, "minLength"))
	l.code("MaxLength", text(n, "maxLength"))
	l.code("MinItems", text(n, "minItems"))
	l.code("MinProperties", text(n, "minProperties"))
	if item := get(n, "items"); item != nil {
		l.code("Items", "&"+g.schema(item))
	}
	var members []string
	for name, property := range entries(get(n, "properties")) {
		var member literal
		member.text("Name", name)
		member.flag("Required", slices.Contains(texts(n, "required"), name))
		member.code("Schema", g.schema(property))
		members = append(members, member.String())
	}
	l.slice("Members", "Member", members)
	return "Schema" + l.String()
}

func (g *generator) call(n *yaml.Node) string {
	g.allowKeys(n, "function type standalone-type async broadcast time-limit node-list "+
		"denied-nodes-removed cluster-client permissions-sent user-sent arguments")
	const requestTypes = "local_any local_master distributed_master"
	function := text(n, "function")
	var l literal
	l.text("Module", strings.TrimSuffix(function, path.Ext(function)))
	l.text("Function", strings.TrimPrefix(path.Ext(function), "."))
	l.text("RequestType", g.choice(n, "type", requestTypes))
	l.text("StandaloneType", g.choice(n, "standalone-type", requestTypes))
	l.flag("IsAsync", isTrue(n, "async"))
	l.text("Broadcast", g.choice(n, "broadcast", "all-agents all-nodes cluster"))
	l.text("TimeLimit", g.choice(n, "time-limit", "never always"))
	l.flag("NodeList", isTrue(n, "node-list"))
	l.flag("DeniedNodesRemoved", isTrue(n, "denied-nodes-removed"))
	l.text("ClusterClient", text(n, "cluster-client"))
	l.flag("PermissionsSent", text(n, "permissions-sent") != "false")
	l.flag("UserSent", isTrue(n, "user-sent"))
	l.slice("Arguments", "Argument", g.arguments(get(n, "arguments")))
	return l.String()
}

func (g *generator) arguments(n *yaml.Node) []string {
	var arguments []string
	for name, source := range entries(n) {
		var l literal
		l.text("Name", name)
		switch {
		case source.Tag == "!!null":
			l.text("From", name)
		case source.Kind == yaml.ScalarNode:
			l.text("From", source.Value)
		default:
			g.addSource(&l, source)
		}
		arguments = append(arguments, l.String())
	}
	return arguments
}

// addSource adds the fields of an argument that the document gives as a mapping.
func (g *generator) addSource(l *literal, n *yaml.Node) {
	g.allowKeys(n, "from from-body from-token from-first-call members value "+
		"form default all-becomes wrapped prefix replaced cluster-only")
	l.text("From", text(n, "from"))
	l.text("FromBody", text(n, "from-body"))
	l.texts("FromBodyMembers", texts(n, "from-body"))
	l.text("FromToken", text(n, "from-token"))
	l.flag("FromFirstCall", isTrue(n, "from-first-call"))
	l.slice("Members", "Argument", g.arguments(get(n, "members")))
	l.text("Value", g.asJSON(n, "value"))
	l.text("Form", g.choice(n, "form", "sort sort.fields sort.ascending search search.value search.negation date"))
	l.text("Default", g.asJSON(n, "default"))
	l.text("AllBecomes", g.asJSON(n, "all-becomes"))
	l.flag("Wrapped", isTrue(n, "wrapped"))
	l.text("Prefix", text(n, "prefix"))
	l.texts("Replaced", texts(n, "replaced"))
	l.flag("ClusterOnly", isTrue(n, "cluster-only"))
}

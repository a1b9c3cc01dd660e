package operation

import (
	"cmp"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/api/call/query"
	"testudo/internal/api/call/result"
	"testudo/internal/api/contract"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/lazyregexp"
)

// everything is the value of a list argument that stands for all agents or nodes.
const everything = `"*"`

// binder builds the arguments of one call.
type binder struct {
	*request
	home  string
	nodes []string        // the cluster's nodes, if the call carries them
	first json.RawMessage // the result of the operation's first call
}

// bind returns the arguments of a call. Like Wazuh, it leaves out those without a value,
// so that the function's defaults apply.
func (b *binder) bind(call *contract.Call) (result.Object, error) {
	args, err := b.object(call.Arguments)
	if err != nil {
		return nil, err
	}
	if list := broadcastLists[call.Broadcast]; list != "" && !args.Has(list) {
		set(&args, list, json.RawMessage(everything))
	}
	if adjust := adjustments[call.Module+"."+call.Function]; adjust != nil {
		err = adjust(b, &args)
	}
	return args, err
}

// broadcastLists maps each kind of broadcast to the list argument that decides whether a
// call goes to all nodes.
var broadcastLists = map[contract.Broadcast]string{
	contract.BroadcastAllAgents: "agent_list",
	contract.BroadcastAllNodes:  "node_list",
	// Send a node list here too. Without one, the master would report only its own outcome.
	contract.BroadcastCluster: "node_list",
}

func (b *binder) object(list []contract.Argument) (result.Object, error) {
	args := make(result.Object, 0, len(list))
	for i := range list {
		v, err := b.argument(&list[i])
		if err != nil {
			return nil, err
		}
		if v != nil {
			args = append(args, result.Member{Name: list[i].Name, Value: v})
		}
	}
	return args, nil
}

// argument returns the value of one argument, or nil if it has none.
func (b *binder) argument(a *contract.Argument) (json.RawMessage, error) {
	switch {
	case a.From != "":
		return fromParam(a, b.params[a.From])
	case a.FromBody != "" && b.op.Body.Type == contract.String:
		return quote(b.body), nil
	case a.FromBody != "":
		return withoutNull(b.members.Get(a.FromBody)), nil
	case a.FromBodyMembers != nil:
		return b.members.JSON(), nil // pass the whole body: validation has refused any other members
	case a.FromToken == "*":
		return b.claims().JSON(), nil
	case a.FromToken != "":
		return b.claims().Get(a.FromToken), nil
	case a.FromFirstCall:
		return b.first, nil
	case a.Members != nil:
		members, err := b.object(a.Members)
		return members.JSON(), err
	case a.ClusterOnly && b.nodes == nil:
		return nil, nil
	case a.ClusterOnly:
		return quoteAll(b.nodes), nil
	}
	return json.RawMessage(a.Value), nil
}

// claims returns the claims from the caller's token that API functions need: sub, run_as
// and rbac_roles.
func (b *binder) claims() result.Object {
	roles := jsontext.AppendArray(nil, b.who.Roles, func(dst []byte, id int) []byte { return strconv.AppendInt(dst, int64(id), 10) })
	return result.Object{
		{Name: "sub", Value: quote(b.who.User)},
		{Name: "run_as", Value: strconv.AppendBool(nil, b.who.RunAs)},
		{Name: "rbac_roles", Value: roles},
	}
}

// fromParam returns the argument for the value of a parameter. v is nil if the parameter
// is absent.
func fromParam(a *contract.Argument, v json.RawMessage) (json.RawMessage, error) {
	switch {
	case a.Form == contract.FormDate:
		return dateArgument(cmp.Or(unquote(v), time.Now().Format(time.DateOnly)))
	case a.Prefix != "" && v == nil:
		return quote(a.Prefix), nil
	case a.Prefix != "":
		q, err := enclose(unquote(v))
		return quote(a.Prefix + ";" + q), err
	case v == nil && a.Default != "":
		return json.RawMessage(a.Default), nil
	case v == nil && a.Form == contract.FormSortAscending:
		return json.RawMessage("false"), nil
	case v == nil:
		return nil, nil
	case a.Form != "":
		return parseForm(a.Form, unquote(v)), nil
	case a.Wrapped:
		return slices.Concat([]byte("["), v, []byte("]")), nil
	case a.Replaced != nil:
		return quote(strings.ReplaceAll(unquote(v), a.Replaced[0], a.Replaced[1])), nil
	case a.AllBecomes != "" && slices.ContainsFunc(slices.Collect(items(v)), isAll):
		return withoutNull(json.RawMessage(a.AllBecomes)), nil
	}
	return v, nil
}

func isAll(item json.RawMessage) bool { return string(item) == `"all"` }

// parseForm converts a "sort" or "search" parameter to JSON. form selects the whole
// parameter or one of its parts. text must not be empty.
func parseForm(form contract.Form, text string) json.RawMessage {
	text, minus := strings.CutPrefix(text, "-")
	switch form {
	case contract.FormSearch:
		return result.Object{{Name: "negation", Value: strconv.AppendBool(nil, minus)}, {Name: "value", Value: quote(text)}}.JSON()
	case contract.FormSearchValue:
		return quote(text)
	case contract.FormSearchNegation:
		return strconv.AppendBool(nil, minus)
	case contract.FormSortAscending:
		return strconv.AppendBool(nil, !minus)
	}
	order := "desc"
	if !minus {
		text, order = strings.TrimPrefix(text, "+"), "asc"
	}
	fields := quoteAll(strings.Split(text, ","))
	if form == contract.FormSortFields {
		return fields
	}
	return result.Object{{Name: "fields", Value: fields}, {Name: "order", Value: quote(order)}}.JSON()
}

// dateArgument converts a date to the timestamp format of the cluster protocol.
func dateArgument(date string) (json.RawMessage, error) {
	day, err := result.ParseTime(date)
	if err != nil {
		return nil, violation("date", quote(date), "is not a 'date'")
	}
	return day.MarshalJSON()
}

// plainValue matches the query values that Wazuh's parser reads reliably: values without
// parentheses, and values of ordinary characters with balanced, unnested parentheses.
var plainValue = lazyregexp.New(`^(?:[^()]*|(?:[\pL\pN_ .:/\\-]|\([\pL\pN_ .:/\\-]*\))*)$`)

// enclose puts a query in parentheses if it has an "or", so that it can't bypass the
// conditions that are added to it. It returns error 1407 for a value that doesn't match
// plainValue. Wazuh's parser skips text that it can't read, so a parenthesis in such a
// value could close the added parentheses early.
func enclose(q string) (string, error) {
	if !strings.Contains(q, ",") {
		return q, nil
	}
	parsed, err := query.Parse(q)
	if err != nil {
		return "", err
	}
	for _, c := range parsed.Clauses() {
		if !plainValue.MatchString(c.Value) {
			return "", errcode.New(errcode.BadQuery, "a query with a comma can't have the value "+clip(c.Value))
		}
	}
	return "(" + q + ")", nil
}

func withoutNull(v json.RawMessage) json.RawMessage {
	if string(v) == "null" {
		return nil
	}
	return v
}

// set stores a member of o. A nil value removes it.
func set(o *result.Object, name string, v json.RawMessage) {
	*o = slices.DeleteFunc(*o, func(m result.Member) bool { return m.Name == name })
	if v != nil {
		*o = append(*o, result.Member{Name: name, Value: v})
	}
}

// quote returns s as a JSON string.
func quote[T jsontext.Text](s T) json.RawMessage {
	return jsontext.AppendUTF8(make([]byte, 0, len(s)+3), s)
}

// quoteAll returns list as a JSON array of strings.
func quoteAll(list []string) json.RawMessage {
	return jsontext.AppendArray(nil, list, jsontext.AppendUTF8)
}

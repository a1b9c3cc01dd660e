package cli

import (
	"reflect"
	"strings"
	"sync"

	"github.com/alecthomas/kong"
)

// grammarFor returns a new grammar that has only the command named by the first word. If that
// word names none, it returns the whole [root]. Building the parser for all commands takes
// longer than most of them run; see BenchmarkParser.
func grammarFor(words []string) any {
	for field := range reflect.TypeFor[root]().Fields() {
		if len(words) > 0 && words[0] == strings.ToLower(field.Name) {
			single := reflect.StructOf([]reflect.StructField{field})
			return reflect.New(single).Interface()
		}
	}
	return new(root)
}

// models maps the type of a grammar to its *kong.Node, because a node may log many hints.
var models sync.Map

// modelFor returns the tree of commands in the grammar for words. Don't change it.
func modelFor(words []string) *kong.Node {
	grammar := grammarFor(words)
	tree, isBuilt := models.Load(reflect.TypeOf(grammar))
	if !isBuilt {
		tree = kong.Must(grammar, kong.Name("testudo")).Model.Node
		models.Store(reflect.TypeOf(grammar), tree)
	}
	return tree.(*kong.Node)
}

// model returns the tree of all commands.
func model() *kong.Node { return modelFor(nil) }

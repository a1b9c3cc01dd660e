package webui

import (
	"net/http"
	"slices"
	"strings"

	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/lazyregexp"
)

// newFileKind is a kind of file that the web UI can create.
type newFileKind struct{ Key, Name, dir, ending, action, example string }

var newFileKinds = []newFileKind{
	{"rules", "Rules in XML", layout.RulesDir, ".xml", rulesUpdate, exampleRules},
	{"sigma", "Sigma rules", layout.RulesDir, ".yml", rulesUpdate, exampleSigma},
	{"decoders", "Decoders", layout.DecodersDir, ".xml", "decoders:update", exampleDecoders},
	{"list", "List", layout.ListsDir, "", "lists:update", exampleList},
}

// creatableKinds returns the kinds of files that the user may create.
func (r *request) creatableKinds() []newFileKind {
	return slices.DeleteFunc(slices.Clone(newFileKinds), func(k newFileKind) bool {
		return !r.who.Permissions.Allows(k.action, "*:*:*")
	})
}

// newFileName matches the names, without their ending, that all operations of the API take.
var newFileName = lazyregexp.New(`^[\w-]+$`)

// newRuleFile leads to the editor for the kind and the name in the query. It creates nothing yet.
func (h *Handler) newRuleFile(r *request) (content, error) {
	i := slices.IndexFunc(newFileKinds, func(k newFileKind) bool { return k.Key == r.FormValue("kind") })
	if i < 0 {
		return notFound(r)
	}
	kind := newFileKinds[i]
	name := strings.TrimSuffix(strings.TrimSpace(r.FormValue("name")), kind.ending)
	if !newFileName.MatchString(name) || strings.HasPrefix(name, ruleset.SilencePrefix) {
		return content{}, &problem{http.StatusBadRequest, "A file can’t have this name.",
			"Go back, and use only letters, digits, _ and -. Names that begin with " + ruleset.SilencePrefix + " are for silences."}
	}
	return content{redirect: editorPath(kind.dir+"/"+name+kind.ending) + "&example=1"}, nil
}

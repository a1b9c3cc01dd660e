package docpage

import (
	"regexp"
	"strings"
)

// literal matches the parts of a plain text that a user would type.
var literal = regexp.MustCompile(strings.Join([]string{
	`'testudo [^']+'`,                        // a command
	`"[^"]*"`,                                // a value
	`<[\w-]+>`,                               // an element of ossec.conf
	`\[[^\]]*\]`,                             // a list
	`[\w$.-]*[/_:=$][\w$./:=@-]*[\w/@]|\w+/`, // a path, a URL, a variable, or a name with an underscore
	`(?:[A-Za-z][\w-]*|\B)\.[a-z][\w.-]*\w`,  // a key, a file's name, or its ending
}, "|"))

// Description formats a plain description from the code for a table of the reference. It sets
// commands, paths and keys as code. If page isn't empty, it adds a link to that file, whose
// path begins at the repository's root.
func Description(text, page string) string {
	var b strings.Builder
	end := 0
	for _, at := range literal.FindAllStringIndex(text, -1) {
		code := strings.Trim(text[at[0]:at[1]], "'")
		if code != `""` {
			code = strings.Trim(code, `"`)
		}
		b.WriteString(Escape(text[end:at[0]]) + "`" + code + "`")
		end = at[1]
	}
	b.WriteString(Escape(text[end:]))
	if page == "" {
		return b.String()
	}
	return b.String() + " [More](" + fromReference(page) + ")"
}

// fromReference makes a path from the repository's root relative to docs/reference.
func fromReference(path string) string {
	if rest, ok := strings.CutPrefix(path, "docs/reference/"); ok {
		return rest
	}
	if rest, ok := strings.CutPrefix(path, "docs/"); ok {
		return "../" + rest
	}
	return "../../" + path
}

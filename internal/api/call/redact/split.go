package redact

import (
	"slices"
	"strings"

	"testudo/internal/installation/config"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/secretmask"
)

type tokenKind int

const (
	textToken   tokenKind = iota
	secretToken           // the value of a secret option, without the space around it
	startToken            // a start tag, or "<!--"
	endToken              // an end tag, or "-->"
	emptyToken            // <name/>
)

// comment is the name of the tokens that start and end a comment.
const comment = "!--"

type token struct {
	kind tokenKind
	name string // the tag's name in lower case, if the token is a tag
	text string // as written
}

func (t token) masked() string {
	switch t.kind {
	case secretToken:
		return Mask
	case endToken:
		return t.text
	default:
		return secretmask.Text(t.text)
	}
}

// markup matches a well-formed tag on one line, or the start or end of a comment.
var markup = lazyregexp.New(`<!--|-->|</?([\w:.-]+)(?:[ \t]+[\w:.-]+[ \t]*=[ \t]*(?:"[^"<\n]*"|'[^'<\n]*'))*[ \t]*/?>`)

// anyTag matches a tag more loosely than markup does, so that a broken tag doesn't expose a
// credential. It also matches <!--name>, which people write to comment an option out. Its
// capture group is the tag's name.
var anyTag = lazyregexp.New(`<(?:/|!--\s*)?([\w.-]+)[^<>]*>?`)

// split cuts a text into tokens. Tags inside comments are tokens too.
func split(text string) (tokens []token) {
	done := 0
	for _, at := range findSecrets(text) {
		tokens = append(splitMarkup(tokens, text[done:at[0]]), token{kind: secretToken, text: text[at[0]:at[1]]})
		done = at[1]
	}
	return splitMarkup(tokens, text[done:])
}

func splitMarkup(tokens []token, text string) []token {
	done := 0
	for _, at := range markup.FindAllStringSubmatchIndex(text, -1) {
		tag := token{kind: startToken, name: comment, text: text[at[0]:at[1]]}
		if at[2] >= 0 {
			tag.name = strings.ToLower(text[at[2]:at[3]])
		}
		if tag.text == "-->" || tag.text[1] == '/' {
			tag.kind = endToken
		} else if strings.HasSuffix(tag.text, "/>") {
			tag.kind = emptyToken
		}
		tokens, done = append(tokens, token{text: text[done:at[0]]}, tag), at[1]
	}
	return append(tokens, token{text: text[done:]})
}

// findSecrets returns the start and end offsets of each secret option's value. A value
// extends to the option's end tag, even if it contains text that looks like markup. If
// there is no end tag, the value ends at the next tag. In a section for destinations or
// logins, an unknown option counts as secret, because it may be a misspelt one.
func findSecrets(text string) (found [][2]int) {
	tags := anyTag.FindAllStringSubmatchIndex(text, -1)
	ends, next := make([]int, len(tags)), map[string]int{} // the index of the next tag with the same name
	for i := len(tags) - 1; i >= 0; i-- {
		name := strings.ToLower(text[tags[i][2]:tags[i][3]])
		ends[i], next[name] = next[name], i
	}
	done, section, known := 0, "", []string(nil) // known lists the options of the open section, if it has a list
	for i, tag := range tags {
		written, name := text[tag[0]:tag[1]], strings.ToLower(text[tag[2]:tag[3]])
		if written[1] == '/' && name == section {
			known = nil
		}
		if tag[0] < done || written[1] == '/' || !strings.HasSuffix(written, ">") || strings.HasSuffix(written, "/>") || strings.HasSuffix(written, "-->") {
			continue
		}
		value, isClosed := text[tag[1]:], ends[i] > 0 && text[tags[ends[i]][0]+1] == '/'
		if isClosed {
			value = text[tag[1]:tags[ends[i]][0]]
		} else if i+1 < len(tags) {
			value = text[tag[1]:tags[i+1][0]]
		}
		if options, isSection := config.OptionsOf(name); isSection || name == "ossec_config" {
			if isClosed || !strings.Contains(value, "-->") { // otherwise a comment only mentions the section
				section, known = name, options
			}
			continue
		}
		isUnknown := known != nil && !slices.Contains(known, name) && (isClosed || !strings.HasPrefix(written, "<!--"))
		if !isUnknown && !isSecret(name, strings.TrimSpace(value)) {
			continue
		}
		if before, _, endsComment := strings.Cut(value, "-->"); endsComment && !isClosed {
			if value = before; strings.TrimLeft(value, " \t\r\n") != value {
				continue // the comment only mentions the option, and holds no value
			}
		}
		if trimmed := strings.TrimSpace(value); trimmed != "" {
			start := tag[1] + strings.Index(value, trimmed)
			done = start + len(trimmed)
			found = append(found, [2]int{start, done})
		}
	}
	return found
}

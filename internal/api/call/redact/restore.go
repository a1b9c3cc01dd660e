package redact

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/platform/secretmask"
)

// harmless lists the options that a user may edit in an entry whose credential is masked.
// None of them affects where the credential is sent.
var harmless = strings.Fields(`
	level rule_id group agent_group event_location alert_format max_log timeout retries frequency state alias
	disabled enabled interval run_on_start day wday time only_future_events only_logs_after remove_from_bucket
	regions path path_suffix discard_regex tag request container time_delay curl_max_size
	haproxy_backend haproxy_resolver excluded_nodes agent_chunk_size agent_reconnection_time
	agent_reconnection_stability_time imbalance_tolerance remove_disconnected_node_after`)

// Nesting depths of XML elements, as Restore sees them.
const (
	maxDepth     = 64
	sectionDepth = 2 // depth of a section, which is a child of a root element
)

// element is an XML element or a comment, as found by a lenient parser.
type element struct {
	name, tag string
	parent    *element
	depth     int  // nesting depth; comments don't count as a level
	commented bool // is a comment or lies in one
	text      strings.Builder
	children  []*element
	isOdd     bool // has text that another parser could take for markup
	values    []*value
}

// value is a token that contains a Mask after masking. It belongs to an entry, which is an
// element such as <integration>, <api_auth> or <bucket>.
type value struct {
	index        int // position in the list of tokens
	line         int
	option       string
	text, masked string
	commented    bool
	isCredential bool // false if the asterisks may be ordinary text
}

// HasMask reports whether a text has a Mask in the place of a credential.
func HasMask(text string) bool {
	return strings.Contains(text, Mask) && slices.ContainsFunc(split(text), token.isMask)
}

func (t token) isMask() bool {
	if t.kind == secretToken {
		return t.text == Mask
	}
	return secretmask.HasMask(t.text)
}

// Restore replaces each Mask in an uploaded configuration by the credential that it hides in
// the stored one. hide masks further secrets, as it did when the user read the text.
//
// A credential is restored only into an entry with the same options, apart from harmless
// ones. If there is no such entry, or several could be meant, the error names the line.
func Restore(uploaded, stored string, hide func(string) string) (string, error) {
	if !strings.Contains(uploaded, Mask) {
		return uploaded, nil
	}
	tokens := split(uploaded)
	sent := entriesOf(tokens, func(t token) string { return t.text })
	kept := entriesOf(split(stored), func(t token) string { return hide(t.masked()) })
	for _, e := range kept {
		if e.name == "cluster" && e.depth != sectionDepth { // treat a misplaced <cluster> as a section: the upload may be fixing a missing tag
			e.parent = new(element).add("ossec_config", "<ossec_config>")
		}
	}
	sentBy, keptBy := index(sent), index(kept)
	for _, e := range sent {
		var own []*value
		if origin := originOf(e, sentBy, keptBy); origin != nil {
			own = origin.values
		}
		sentValues, keptValues := byOption(e.values), byOption(own)
		for _, v := range e.values {
			key := valueKey{v.option, v.masked, v.commented}
			same, candidates := sentValues[key], keptValues[key]
			key.commented = !key.commented
			if len(candidates) == 0 && v.isCredential && len(sentValues[key]) == 0 {
				candidates = keptValues[key] // the user has commented the value out, or uncommented it
			}
			if len(candidates) == len(same) {
				tokens[v.index].text = strings.Replace(v.text, v.masked, strings.TrimSpace(candidates[slices.Index(same, v)].text), 1)
			} else if v.isCredential {
				return "", fmt.Errorf("line %d: write the credential instead of %s in <%.64s>; its entry is new, has a changed destination, or can't be told from another",
					v.line, Mask, v.option)
			}
		}
	}
	var restored strings.Builder
	for _, t := range tokens {
		restored.WriteString(t.text)
	}
	return restored.String(), nil
}

type valueKey struct {
	option, masked string
	commented      bool
}

func byOption(values []*value) map[valueKey][]*value {
	found := map[valueKey][]*value{}
	for _, v := range values {
		key := valueKey{v.option, v.masked, v.commented}
		found[key] = append(found[key], v)
	}
	return found
}

// entriesOf returns the entries that have masked values. The function mask returns a
// token's text after redaction.
func entriesOf(tokens []token, mask func(token) string) (entries []*element) {
	document := new(element)
	at, line := document, 1
	for i, t := range tokens {
		masked := mask(t)
		switch {
		case t.kind == endToken && at.closedBy(t.name) != nil:
			at = at.closedBy(t.name).parent
		case (t.kind == startToken || t.kind == emptyToken) && at.depth < maxDepth && (t.name != comment || !at.commented):
			child := at.add(t.name, masked)
			if t.kind == startToken {
				at = child
			}
		case t.kind == secretToken:
			at.text.WriteString(masked)
		default:
			at.addText(masked)
		}
		if strings.Contains(masked, Mask) {
			entry := at.entry(document)
			if len(entry.values) == 0 {
				entries = append(entries, entry)
			}
			entry.values = append(entry.values, &value{i, line, at.name, t.text, strings.TrimSpace(masked), at.commented, t.isMask()})
		}
		line += strings.Count(t.text, "\n")
	}
	return entries
}

func (e *element) add(name, tag string) *element {
	child := &element{name: name, tag: tag, parent: e, depth: e.depth, commented: e.commented || name == comment}
	if name != comment {
		child.depth++
	}
	e.children = append(e.children, child)
	return child
}

func (e *element) addText(text string) {
	isOdd := !e.commented && (strings.Contains(text, "<") || strings.HasSuffix(text, `\`)) || strings.Contains(text, "!>") ||
		e.name == comment && e.text.Len() == 0 && strings.HasPrefix(strings.TrimPrefix(text, "-"), ">")
	for above := e; isOdd && above != nil; above = above.parent {
		above.isOdd = true
	}
	e.text.WriteString(text)
}

// closedBy returns the open element that an end tag closes, or nil. A tag in a comment
// closes nothing outside it.
func (e *element) closedBy(name string) *element {
	for ; e.parent != nil; e = e.parent {
		if e.name == name {
			return e
		} else if e.name == comment {
			break
		}
	}
	return nil
}

// entry returns the entry that e's text belongs to: e's parent, skipping a comment. For
// text outside any section it returns document.
func (e *element) entry(document *element) *element {
	if e.parent != nil {
		e = e.parent
	}
	if e.name == comment {
		e = e.parent
	}
	if e.depth < sectionDepth {
		return document
	}
	return e
}

// likeness is a key that similar entries share; see likenesses.
type likeness struct {
	way    int
	digest [sha256.Size]byte
}

// likenesses returns four keys for matching an uploaded entry with a stored one, the
// strictest first. The first two cover all options; the last two omit the harmless ones.
// The first key of each pair also distinguishes a commented-out entry from an active one.
func (e *element) likenesses() (keys [4]likeness) {
	path := ""
	for above := e; above != nil; above = above.parent {
		if above.name != comment {
			path = above.tag + path
		}
	}
	all, destination := e.describe(false), e.describe(true)
	if e.parent == nil {
		all, destination = "", ""
	} else if e.name == "cluster" { // any option may change, because the cluster key is never sent anywhere
		destination = ""
	}
	state := fmt.Sprint(e.commented)
	for way, text := range []string{state + all, all, state + destination, destination} {
		keys[way] = likeness{way, sha256.Sum256([]byte(path + text))}
	}
	return keys
}

// describe returns a digest of the element's content. The digest ignores comments, layout
// and the order of options with different names.
func (e *element) describe(onlyDestination bool) string {
	if e.parent == nil {
		return ""
	}
	children := slices.DeleteFunc(slices.Clone(e.children), func(c *element) bool {
		isOther := slices.Contains(harmless, c.name) || isSecret(c.name, Mask) && !slices.Contains([]string{"hook_url", "proxy_url", "header", "body", "options", "arguments"}, c.name)
		return !c.isOdd && (c.name == comment || onlyDestination && isOther)
	})
	slices.SortStableFunc(children, func(a, b *element) int { return strings.Compare(a.name, b.name) })
	digest := sha256.New()
	fmt.Fprintf(digest, "%q%q", e.tag, strings.TrimSpace(e.text.String()))
	for _, c := range children {
		digest.Write([]byte(c.describe(false)))
	}
	return string(digest.Sum(nil))
}

// alike groups the entries of one text by their likeness keys.
type alike struct {
	keys    map[*element][4]likeness
	entries map[likeness][]*element
}

func index(entries []*element) alike {
	a := alike{map[*element][4]likeness{}, map[likeness][]*element{}}
	for _, e := range entries {
		a.keys[e] = e.likenesses()
		for _, key := range a.keys[e] {
			a.entries[key] = append(a.entries[key], e)
		}
	}
	return a
}

// originOf returns the stored entry that corresponds to an uploaded one, or nil. Entries
// that differ only in their credentials are matched by position.
func originOf(e *element, sent, kept alike) *element {
	for way, key := range sent.keys[e] {
		same, candidates := sent.entries[key], kept.entries[key]
		if len(candidates) == 0 {
			continue
		}
		if len(candidates) == len(same) && (way < 2 || len(same) == 1) {
			return candidates[slices.Index(same, e)]
		}
		break
	}
	return nil
}

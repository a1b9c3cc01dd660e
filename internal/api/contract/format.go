package contract

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"
)

// Format names a syntax for strings, such as "group_names". The contract describes each
// under x-formats.
type Format string

// Check reports whether value has the format. The empty format accepts everything, and an
// unknown format nothing.
//
// home is the node's home directory. Only "wpk_path" uses it: such a path must lie below
// home, also after links are resolved. The other paths are checked for their syntax only;
// the functions that open them confine them.
func (f Format) Check(value, home string) bool {
	switch f {
	case "", "password": // the security functions validate passwords
		return true
	case "alphanumeric":
		return isText(value, ",.+:-")
	case "alphanumeric_symbols":
		return isText(value, `,.+:-*<>!/()[]'"|=~#`)
	case "sort":
		return isText(value, ",.+-")
	case "search":
		return value != "" && utf8.ValidString(value) && !strings.ContainsAny(value, ";|&^*>")
	case "names":
		return isASCII(value, "_.%-")
	case "wazuh_key":
		return isASCII(value, "")
	case "group_names":
		return value != "all" && isGroupName(value)
	case "group_names_or_all":
		return isGroupName(value)
	case "numbers":
		return isDigits(value)
	case "numbers_or_all":
		return value == "all" || isDigits(value)
	case "cdb_filename_path":
		return isWord(value, "-")
	case "xml_filename_path":
		return isXMLName(value)
	case "xml_filename":
		return isXMLNameList(value)
	case "rule_filename_path":
		return isRuleName(value)
	case "rule_filename":
		return !slices.ContainsFunc(strings.Split(value, ","), func(name string) bool { return !isRuleName(name) })
	case "path":
		return isPath(value)
	case "active_response_command":
		return isPath(strings.TrimPrefix(value, "!"))
	case "wpk_path":
		return isPackagePath(value, home)
	}
	pattern := patterns()[f]
	return pattern != nil && pattern.MatchString(value)
}

// patterns holds regular expressions for the formats that can't be checked by their
// character set alone.
var patterns = sync.OnceValue(func() map[Format]*regexp.Regexp {
	return map[Format]*regexp.Regexp{
		"date":              regexp.MustCompile(`^\d{4}-(0[1-9]|1[0-2])-(0[1-9]|[12]\d|3[01])$`),
		"get_dirnames_path": regexp.MustCompile(`^((etc|ruleset)/(decoders|rules)|etc/lists)[\pL\pN_/-]*$`),
		"hash":              regexp.MustCompile(`^([[:xdigit:]]{32}(([[:xdigit:]]{32}){0,3}|[[:xdigit:]]{8}|[[:xdigit:]]{24}))?$`),
		"range":             regexp.MustCompile(`^(\p{Nd}+|\p{Nd}{1,2}-\p{Nd}{1,2})$`),
		"timeframe":         regexp.MustCompile(`^\p{Nd}+[dhms]?$`),
		"wazuh_version":     regexp.MustCompile(`(?i)^(wazuh )?v?\p{Nd}+\.\p{Nd}+\.\p{Nd}+$`),
	}
})

// consistsOf reports whether s isn't empty, and each character is in the class or in extra.
func consistsOf(s string, class func(rune) bool, extra string) bool {
	for _, r := range s {
		if !class(r) && !strings.ContainsRune(extra, r) {
			return false
		}
	}
	return s != ""
}

func isWordRune(r rune) bool { return unicode.IsLetter(r) || unicode.IsNumber(r) || r == '_' }

// isTextRune reports whether r is a word character (see isWordRune) or white space. As in
// Wazuh, the four ASCII separator characters count as white space.
func isTextRune(r rune) bool { return isWordRune(r) || unicode.IsSpace(r) || 0x1c <= r && r <= 0x1f }

func isASCIIRune(r rune) bool { return r < utf8.RuneSelf && r != '_' && isWordRune(r) }

func isWord(s, extra string) bool  { return consistsOf(s, isWordRune, extra) }
func isText(s, extra string) bool  { return consistsOf(s, isTextRune, extra) }
func isASCII(s, extra string) bool { return consistsOf(s, isASCIIRune, extra) }
func isDigits(s string) bool       { return consistsOf(s, unicode.IsDigit, "") }

func isGroupName(s string) bool { return s != "." && s != ".." && isASCII(s, "_.-") }

func isXMLName(s string) bool {
	stem, ok := strings.CutSuffix(s, ".xml")
	return ok && isWord(stem, "-")
}

func isRuleName(s string) bool {
	return isXMLName(s) || (strings.HasSuffix(s, ".yml") || strings.HasSuffix(s, ".yaml")) && isWord(s, ".-") && s[0] != '.'
}

func isXMLNameList(s string) bool {
	for name := range strings.SplitSeq(s, ",") {
		if !isXMLName(name) {
			return false
		}
	}
	return true
}

// pathPunctuation is what a path may contain besides word characters.
const pathPunctuation = `.\/:-`

func isPath(s string) bool { return isWord(s, pathPunctuation) && !leavesFolder(s) }

// leavesFolder reports whether a Unix or Windows path has ".." alone or next to a separator.
func leavesFolder(path string) bool {
	path = strings.ReplaceAll(path, `\`, "/")
	return path == ".." || strings.Contains(path, "../") || strings.Contains(path, "/..")
}

// isPackagePath reports whether path names an upgrade package below home. The file need
// not exist on this node.
func isPackagePath(path, home string) bool {
	if !isText(path, pathPunctuation) || leavesFolder(path) || !filepath.IsAbs(path) ||
		!strings.HasSuffix(path, ".wpk") || strings.HasSuffix(path, "/.wpk") {
		return false
	}
	relative, err := filepath.Rel(resolveLinks(home), resolveLinks(path))
	return err == nil && filepath.IsLocal(relative)
}

// resolveLinks resolves the symbolic links in the part of path that exists.
func resolveLinks(path string) string {
	const maxPath = 4096 // PATH_MAX: the kernel can't open a longer path
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	parent := filepath.Dir(path)
	if parent == path || len(path) > maxPath {
		return path
	}
	return filepath.Join(resolveLinks(parent), filepath.Base(path))
}

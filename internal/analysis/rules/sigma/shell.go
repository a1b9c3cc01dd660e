package sigma

import (
	"slices"
	"strings"
)

// simpleCommand is a command of a shell's text, without its quotes. Nothing in it is expanded.
type simpleCommand struct {
	words        []string
	redirections []redirection
	substituted  []string // the texts of $(...), <(...) and `...`
	isPiped      bool     // the next command reads its output
}

// redirection connects a command to a file.
type redirection struct {
	operator string // "<", ">" or ">>"
	file     string
}

// shellText is the unread rest of a shell's text. Reading accepts any text, also a cut one.
type shellText struct {
	rest    string
	hereEnd string // the line that ends the here-document which begins on the next line
}

// wordEnds has the characters that end a word outside quotes.
const wordEnds = " \t\n;&|()<>"

// reservedWords lists the words that may precede a command's name.
var reservedWords = []string{"!", "{", "}", "if", "then", "elif", "else", "fi", "while", "until", "do", "done", "esac"}

// next reads the next command, which may be empty.
func (t *shellText) next() (c simpleCommand) {
	for t.rest != "" {
		switch first := t.rest[0]; {
		case first == ' ' || first == '\t' || first == '(':
			t.rest = t.rest[1:]
		case first == ')': // a pipe may follow the subshell
			t.rest = t.rest[1:]
			after := strings.TrimLeft(t.rest, " ")
			if !strings.HasPrefix(after, "|") && !strings.HasPrefix(after, ">") {
				return c
			}
		case first == '#':
			t.cutBefore("\n")
		case t.skip("\\\n"):
		case t.skip("\n"):
			t.skipHereDocument()
			return c
		case strings.HasPrefix(t.rest, "<("):
			c.words = append(c.words, t.substitution(&c))
		case t.readRedirection(&c):
		case t.skip("||") || t.skip(";") || t.skip("&"):
			return c
		case t.skip("|&") || t.skip("|"):
			c.isPiped = true
			return c
		default:
			word := t.word(&c)
			if c.words != nil || !isAssignment(word) && !slices.Contains(reservedWords, word) {
				c.words = append(c.words, word)
			}
		}
	}
	return c
}

// skip removes a prefix, and reports whether the text had it.
func (t *shellText) skip(prefix string) (found bool) {
	t.rest, found = strings.CutPrefix(t.rest, prefix)
	return found
}

// cutBefore removes and returns the text up to the first of some characters, or else all of it.
func (t *shellText) cutBefore(characters string) string {
	end := strings.IndexAny(t.rest, characters)
	if end < 0 {
		end = len(t.rest)
	}
	text := t.rest[:end]
	t.rest = t.rest[end:]
	return text
}

func (t *shellText) skipHereDocument() {
	for t.hereEnd != "" && t.rest != "" {
		if strings.TrimSpace(t.cutBefore("\n")) == t.hereEnd {
			t.hereEnd = ""
		}
		t.skip("\n")
	}
}

// readRedirection reads a redirection if the text begins with one.
func (t *shellText) readRedirection(c *simpleCommand) bool {
	rest := t.rest
	if strings.IndexByte("&0123456789", rest[0]) >= 0 {
		rest = rest[1:]
	}
	if rest == "" || rest[0] != '<' && rest[0] != '>' {
		return false
	}
	t.rest = strings.TrimLeft(rest, "<>&|")
	operator := rest[:len(rest)-len(t.rest)]
	t.rest = strings.TrimLeft(t.rest, " \t")
	file := t.word(c)
	switch {
	case operator == "<<":
		t.hereEnd = strings.TrimPrefix(file, "-")
	case operator == "<<<" || file == "":
	case strings.HasSuffix(operator, "&") && len(file) == 1: // a copy of a descriptor
	case operator == ">>":
		c.redirections = append(c.redirections, redirection{operator, file})
	default:
		c.redirections = append(c.redirections, redirection{operator[:1], file})
	}
	return true
}

// word reads a word and removes its quotes. Substitutions stay in it as they are written.
func (t *shellText) word(c *simpleCommand) string {
	plain := t.cutBefore(wordEnds + "\\'\"`$")
	if t.rest == "" || strings.IndexByte(wordEnds, t.rest[0]) >= 0 {
		return plain
	}
	word, isQuoted := []byte(plain), false
	for t.rest != "" && (isQuoted || strings.IndexByte(wordEnds, t.rest[0]) < 0) {
		switch {
		case t.skip(`"`):
			isQuoted = !isQuoted
		case !isQuoted && t.skip("'"):
			word = append(word, t.cutBefore("'")...)
			t.skip("'")
		case t.rest[0] == '`' || strings.HasPrefix(t.rest, "$("):
			word = append(word, t.substitution(c)...)
		case t.rest[0] == '\\' && len(t.rest) > 1 && (!isQuoted || strings.IndexByte("\\\"`$", t.rest[1]) >= 0):
			word = append(word, t.rest[1])
			t.rest = t.rest[2:]
		default:
			word = append(word, t.rest[0])
			t.rest = t.rest[1:]
		}
	}
	return string(word)
}

// substitution reads $(...), <(...) or `...`, and returns it as it is written.
func (t *shellText) substitution(c *simpleCommand) string {
	start := t.rest
	if t.skip("`") {
		c.substituted = append(c.substituted, t.cutBefore("`"))
		t.skip("`")
		return start[:len(start)-len(t.rest)]
	}
	t.rest = t.rest[len("$("):]
	for depth := 1; depth > 0 && t.rest != ""; {
		t.cutBefore("()")
		if t.skip("(") {
			depth++
		} else if t.skip(")") {
			depth--
		}
	}
	written := start[:len(start)-len(t.rest)]
	c.substituted = append(c.substituted, strings.TrimSuffix(written[len("$("):], ")"))
	return written
}

// isAssignment reports whether a word has the form NAME=VALUE.
func isAssignment(word string) bool {
	name, _, found := strings.Cut(word, "=")
	return found && name != "" && !strings.ContainsAny(name, "/-. ")
}

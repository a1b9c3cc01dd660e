package secretmask

import (
	"slices"
	"strings"

	"testudo/internal/platform/lazyregexp"
)

// form is one way to write a secret.
type form struct {
	keywords []string // the pattern runs only on a text that has one of them, in any case
	// The pattern's only capture group is the secret. Without a group, the secret is the value that
	// follows the match.
	pattern *lazyregexp.Regexp
}

func newForm(keywords, pattern string) form {
	return form{strings.Split(keywords, "|"), lazyregexp.New(pattern)}
}

// Parts of the patterns.
const (
	// secretName matches the end of the name of a variable, option or field that holds a secret.
	secretName = `(?:pass(?:word|wd|phrase)|secret|token|secret[_-]?(?:id|string|value)|` +
		`(?:api|access|secret|account|private|auth|shared|client|license)[_-]?key|(?:\b|_|ssh|store|key|bind)pass|rediscli_auth)`
	secretWords = "pass|secret|token|key|rediscli_auth"

	gap      = `[ \t]+`
	argument = `(?:\\*"[^"\n]*"|'[^'\n]*'|[^\s"'|;&]+)`
	// operand is an argument that is no option of a Windows command.
	operand  = `(?:\\*"[^"\n]*"|[^\s"/|;&][^\s"|;&]*)`
	switches = `(?:` + gap + `/[^\s"]+(?:"[^"\n]*")?)*`
	netCmd   = `(?i)\bnet1?(?:\.exe)?\\*"?` + gap
	// maskOr lets a token's pattern match its own result, which HasMask needs.
	maskOr = `\*\*\*|`
)

var forms = []form{
	// Named values.
	newForm(secretWords, `(?i)`+secretName+`=`),
	newForm(secretWords, `(?i)`+secretName+`\\*["']?(?:`+gap+`=|\\*["'][ \t]*(?::|=>))[ \t]*`),
	newForm(secretWords, `(?i)(?:^|[\s"'])(?:/|--?)[\w-]*`+secretName+`:`),
	newForm(secretWords, `(?i)(?:^|[\s"'])--?(?:[\w-]*`+secretName+`|pw)`+gap),
	newForm(secretWords, `(?im)(?:pass(?:word|phrase)|secret|[a-z][_-]?token|(?:api|access|secret)[_-]?key): *("[^"\n]+"|'[^'\n]+'|[^\s,]+)(?:,|\r?$)`),
	newForm("pwd=", `(?i)(?:\b|_)pwd=("[^/"\n][^"\n]*"|'[^/'\n][^'\n]*'|[^\s/"';&][^\s"';&]*)`), // but not the shell's directory
	newForm("sig=|signature=", `(?i)[?&;](?:sig|x-amz-signature|x-goog-signature)=`),
	newForm("aws_secret_access_key|aws_session_token", `\bset`+gap+`[\w.]*aws_(?:secret_access_key|session_token)`+gap),
	newForm("chosen", `Random password chosen for agent authentication: *([^\s"]+)`),

	// URLs and headers.
	newForm("://", `://[^\s/:@]*:([^\s/]+)@`),
	newForm("://", `(?i)\b(?:https?|git)://([\w-]{20,}|\*\*\*)@`),
	newForm("hook", `https://(?:hooks\.slack\.com|discord(?:app)?\.com/api/webhooks|[\w.-]+\.webhook\.office\.com)/([^\s"'<]+)`),
	newForm("telegram", `api\.telegram\.org/bot([^\s"'</]+)`),
	newForm("authorization", `(?i)authorization\\*["']?[ \t]*[:=][ \t]*\\*["']?(?:basic|bearer|token|negotiate|ntlm|splunk|apikey|ssws|geniekey|bot) +`),
	newForm("authorization:", `(?i)(?:-H|--header)[ =]*\\*["'](?:proxy-)?authorization: *(?:[\w-]+ +)?([^"'\n]+)`),
	newForm("authorization:", `(?i)authorization: *(?:\w+ +)?(`+maskOr+`[\w+/=.~-]{16,})`),
	newForm("bearer ", `(?i)\bbearer +([\w+/=.~-]{20,})`),
	newForm("key:|token:", `(?i)(?:api-?key|(?:auth|access|private|vault|api|security)-token): *`),
	newForm("cookie:", `(?i)\bcookie: *([\w.-]+=[^"'\n]+|\*\*\*)`),

	// Commands that take a secret by its position.
	newForm("net |net1|net.exe", netCmd+`users?`+switches+gap+operand+switches+gap+`(`+operand+`)`),
	newForm("net |net1|net.exe", netCmd+`use`+switches+`(?:`+gap+`(?:\w+:|\*))?`+switches+gap+
		`(?:\\*"\\\\[^"\n]*"|(?:\\\\|https?:)\S+)`+switches+gap+`(`+operand+`)`),
	newForm("securestring", `(?i)ConvertTo-SecureString(?:`+gap+`-(?:AsPlainText|Force|String))*[ \t:(]+`),
	newForm("securestring", `(?i)("[^"\n]+"|'[^'\n]+'|\*\*\*)[ \t]*\|[ \t]*ConvertTo-SecureString`),
	newForm("networkcredential", `(?i)NetworkCredential(?:\]::new)?\([^,()\n]+,[ \t]*("[^"\n]+"|'[^'\n]+'|\*\*\*)`),
	newForm("password= ", `(?i)\bsc(?:\.exe)?\b[^\n]* password= +`),
	newForm("echo|printf", `\b(?:echo|printf)(?:`+gap+`-[en]+)?`+gap+`(`+argument+`)[ \t]*\|[ \t]*`+
		`(?:sudo`+gap+`-\w*S|(?:sudo`+gap+`)?[\w/]*passwd\b|[^|\n]*--password-stdin)`),
	newForm("chpasswd", `\bchpasswd[ \t]*<<<[ \t]*`),
	newForm("htpasswd", `\bhtpasswd(?:`+gap+`-\w+)*`+gap+`-\w*b\w*(?:`+gap+`-\w+)*`+gap+argument+gap+argument+gap),
	newForm("mysqladmin", `\bmysqladmin\b[^\n|;]*\spassword`+gap),
	newForm("sqlplus|expdp|impdp|rman", `\b(?:sqlplus|expdp|impdp|rman`+gap+`target)(?:`+gap+`-\w+)*`+gap+`["']?\w+/([^\s@]+)`),
	newForm("pass:", `\s-(?:pass|passin|passout|password)`+gap+`["']?pass:`),
	newForm("identified |password '", `(?i)\b(?:identified(?: with \w+)? by|(?:with|encrypted|login) password) +(\\*'[^'\n]+'|\\*"[^"\n]+"|\*\*\*)`),
	newForm(".py|impacket-", `(?:\.py|\bimpacket-\w+)\s(?:[^\n]*?\s)?["']?[\w./\\$-]+:([^\s/]\S*)@[\w.-]+`),

	// Shapes.
	newForm("ghp_|gho_|ghu_|ghs_|ghr_|github_pat_|glpat-|npm_|pypi-|hvs.|dop_v1_|shpat_",
		`\b(?:gh[pousr]_|github_pat_|glpat-|npm_|pypi-|hvs\.|dop_v1_|shpat_)(`+maskOr+`[a-z_-]*[A-Z0-9][\w-]{15,})`),
	newForm("xox|xapp-", `\b(?:xox[a-z]|xapp)-(`+maskOr+`[\w-]{10,})`),
	newForm("sk-|k_live_|k_test_", `\b(?:sk-|[sr]k_live_|[sr]k_test_)(`+maskOr+`[\w-]*[A-Za-z0-9]{20}[\w-]*)`),
	newForm("aiza|ya29.|sg.", `\b(?:AIza|ya29\.|SG\.)(`+maskOr+`[\w.-]{30,})`),
	newForm("eyj", `\beyJ(`+maskOr+`[\w-]{8,}\.[\w-]{8,}\.[\w-]*)`), // a JSON Web Token
	newForm("private key", `(?s)-----BEGIN [A-Z ]*PRIVATE KEY(?: BLOCK)?-----\s*(.+?)\s*(?:-----END|$)`),
	newForm("$", `\$(?:[156y]|2[aby]|apr1|argon2id?)\$(`+maskOr+`[\w./$=,+]{20,})`), // a password's hash
}

// withoutLogins removes the keywords from sshd's lines, which are the most frequent ones that have any.
var withoutLogins = strings.NewReplacer("ed password for ", " ", "ed publickey for ", " ").Replace

// findForms returns the secrets that the table "forms" finds.
func findForms(text string) (spans []span) {
	lower := withoutLogins(strings.ToLower(text))
	for i := range forms {
		if hasKeyword(lower, forms[i].keywords) {
			spans = forms[i].appendSpans(spans, text)
		}
	}
	return spans
}

func hasKeyword(text string, keywords []string) bool {
	return slices.ContainsFunc(keywords, func(keyword string) bool { return strings.Contains(text, keyword) })
}

func (f *form) appendSpans(spans []span, text string) []span {
	done := 0
	for _, at := range f.pattern.FindAllStringSubmatchIndex(text, -1) {
		var s span
		switch {
		case len(at) > 2:
			s = span{at[2], at[3]}
		case at[1] < done || negatedOption.MatchString(text[at[0]:at[1]]):
			continue
		default:
			s = valueAt(text, at[1])
		}
		done = s.end
		if !isHarmless(text[s.start:s.end]) {
			spans = append(spans, s)
		}
	}
	return spans
}

// negatedOption matches an option that takes no value, such as --no-password.
var negatedOption = lazyregexp.New(`^.?--(?:no|ask|skip|without)-.*\s$`)

// harmless matches the placeholders that logs show instead of a secret. "%%1843" is Windows's "No".
var harmless = lazyregexp.New(`(?i)^[\\"'(<]*(?:yes|no|true|false|null|none|unknown|%%\d+|[*-]|)[\\"')>.]*$`)

func isHarmless(value string) bool {
	const longest = 16
	return len(value) <= longest && harmless.MatchString(value)
}

var (
	// openingQuote also matches a quote that JSON or XML has escaped.
	openingQuote = lazyregexp.New(`^(?:\\*["']|&quot;)`)
	// valueEnd matches what ends a value without quotes: white space, the next parameter of a URL or of a
	// connection string, an XML end tag, or the closing quote of an enclosing text.
	valueEnd = lazyregexp.New(`(?:\\*["'][)\]}/>]*)?[,;]?(?:\s|$)|(?:&amp;|[&;])[A-Za-z][\w.-]*=|</|\\*",\\*"`)
	// option matches the next option, which follows where a value is left out.
	option = lazyregexp.New(`^(?:--[\w-]*(?:=|$)|-[A-Za-z]*$|[|;&<>]+$)`)
)

// valueAt returns the value that starts at an offset, with its quotes. The span is empty if there is none.
func valueAt(text string, start int) span {
	end := start
	if quote := openingQuote.FindString(text[start:]); quote != "" {
		end += len(quote)
		if end == len(text) || isSpace(text[end]) { // it closes an enclosing text, as in: grep "password=" *
			return span{start, start}
		}
		end += quotedLength(text[end:], quote)
		if end == len(text) || !isAlphanumeric(text[end]) && text[end] != '\\' && text[end] != '"' && text[end] != '\'' {
			return span{start, end}
		}
	}
	end += valueEnd.FindStringIndex(text[end:])[0]
	if start > 0 && isSpace(text[start-1]) && option.MatchString(text[start:end]) {
		return span{start, start}
	}
	return span{start, end}
}

// quotedLength returns the length of text up to and including the closing quote, or else of its first line.
func quotedLength(text, quote string) int {
	for i := range len(text) {
		isEscaped := quote == `"` && i > 0 && text[i-1] == '\\'
		switch {
		case text[i] == '\n':
			return i
		case strings.HasPrefix(text[i:], quote) && !isEscaped:
			return i + len(quote)
		}
	}
	return len(text)
}

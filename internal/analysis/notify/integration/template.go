package integration

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/installation/config"
	"testudo/internal/platform/cjson"
	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/openfile"
	"testudo/internal/platform/textfile"
)

// template is a request's body with placeholders such as {{rule.id}}
// (docs/reference/notifications.md#templates).
type template struct {
	parts  []part
	escape func(string) string // for the content type
	markup func(string) string // for the service; may be nil
}

// part is a literal text, and the placeholder that follows it.
type part struct {
	text   string
	field  string // "" at the end of the template
	isBare bool   // in JSON, the placeholder stands outside of any string
}

const maxTemplate = 1 << 20

var (
	placeholder = lazyregexp.New(`^\{\{ *\.?([^\s{}"]+) *\}\}`)

	// knownField matches the names that a placeholder may have. It catches misspelt names,
	// except below the members whose fields depend on the event.
	knownField = lazyregexp.New(`^(?:alert|link|count|api_key|timestamp|event_timestamp|id|location|full_log|previous_log|previous_output|` +
		`rule(?:\.(?:id|level|description|groups|firedtimes|frequency|mail|cve|info|pci_dss|cis|gdpr|gpg13|hipaa|nist_800_53|tsc|mitre(?:\.(?:id|tactic|technique))?))?|` +
		`advice(?:\.(?:means|check|do))?|` +
		`GeoLocation(?:\.(?:ip|country_code|country_name|region_name|city_name|asn|as_org|location(?:\.(?:lat|lon))?))?|` +
		`rule\.sigma(?:\.(?:id|title|author|level|status|description|tags|falsepositives))?|` +
		`agent(?:\.(?:id|name|ip|device))?|manager(?:\.name)?|cluster(?:\.(?:name|node))?|(?:data|syscheck|decoder|predecoder|agentless|agent\.labels)(?:\.[^.]+)*)$`)
)

// loadTemplate returns nil if the settings have no template.
func loadTemplate(set *config.Webhook, contentType string, markup func(string) string) (*template, error) {
	text, source, first := set.Body.Reveal(), config.ConfPath, set.BodyLine
	if set.BodyFile != "" {
		file, _, err := openfile.Regular(os.OpenFile, set.BodyFile)
		if err != nil {
			return nil, fmt.Errorf("<body_file>: %w", openfile.WithAdvice(err))
		}
		defer file.Close()
		data, err := io.ReadAll(io.LimitReader(file, maxTemplate+1))
		if err != nil {
			return nil, fmt.Errorf("<body_file>: %w", err)
		}
		if len(data) > maxTemplate {
			return nil, fmt.Errorf("<body_file>: %s has more than %d bytes", set.BodyFile, maxTemplate)
		}
		if text, err = textfile.Clean(data); err != nil {
			return nil, fmt.Errorf("<body_file>: %s: %w", set.BodyFile, err)
		}
		source, first = set.BodyFile, 1
	}
	if first == 0 {
		return nil, nil
	}
	t, line, err := parseTemplate(text, contentType)
	if err != nil {
		return nil, fmt.Errorf("the template in %s, line %d: %w", source, first+line, err)
	}
	t.markup = markup
	return t, nil
}

// parseTemplate returns a template, or an error and the number of lines that precede it. The
// error doesn't quote the literal text, which may hold a credential.
func parseTemplate(text, contentType string) (t *template, line int, err error) {
	t = new(template)
	media, _, _ := mime.ParseMediaType(contentType) // an invalid type is refused below
	isJSON, isXML := strings.HasSuffix(media, "json"), strings.HasSuffix(media, "xml")
	switch {
	case strings.TrimSpace(text) == "" || len(text) > maxTemplate:
		return nil, 0, errors.New("it is empty, or larger than 1 MiB")
	case isJSON:
		t.escape = jsonContent
	case isXML, media == "text/html":
		t.escape = xmlContent
	case media == "application/x-www-form-urlencoded":
		t.escape, text = url.QueryEscape, strings.TrimRight(text, "\r\n")
	case media == "text/plain":
		t.escape = plainContent
	default:
		return nil, 0, errors.New("the header Content-Type must name JSON, XML, HTML, a form or text/plain, so that values can be escaped")
	}
	var sample strings.Builder // the template with a value for each placeholder
	for inString := false; ; {
		literal, _, hasMore := strings.Cut(text, "{{")
		sample.WriteString(literal)
		if !hasMore {
			t.parts = append(t.parts, part{text: literal})
			break
		}
		line += strings.Count(literal, "\n")
		match := placeholder.FindStringSubmatch(text[len(literal):])
		if match == nil {
			return nil, line, errors.New("{{ must begin a placeholder such as {{rule.description}}")
		} else if !knownField.MatchString(match[1]) {
			return nil, line, fmt.Errorf("alerts have no field %.64q; decoded fields begin with data, as in data.srcip", match[1])
		}
		inString = inString != (strings.Count(jsonEscapes.Replace(literal), `"`)%2 == 1)
		t.parts = append(t.parts, part{literal, match[1], isJSON && !inString})
		// Neither value is valid after a backslash or as a part of a number, nor the second in a tag's name.
		sample.WriteString(map[bool]string{true: "[]", false: " x "}[isJSON])
		text = text[len(literal)+len(match[0]):]
	}
	if isJSON {
		line, err = checkJSON(sample.String(), strings.HasSuffix(media, "ndjson"))
	} else if isXML {
		line, err = checkXML(sample.String())
	}
	return t, line, err
}

var jsonEscapes = strings.NewReplacer(`\\`, "", `\"`, "")

func checkJSON(text string, byLine bool) (line int, err error) {
	documents := []string{text}
	if byLine {
		documents = slices.Collect(strings.Lines(text))
	}
	for n, document := range documents {
		if mistake, ok := errors.AsType[*json.SyntaxError](json.Unmarshal([]byte(document), new(json.RawMessage))); ok {
			return n + strings.Count(document[:max(mistake.Offset-1, 0)], "\n"),
				errors.New("this isn't valid JSON; correct it, or name another type in the header Content-Type")
		}
	}
	return 0, nil
}

func checkXML(text string) (line int, err error) {
	for in := xml.NewDecoder(strings.NewReader(text)); ; {
		if _, err := in.Token(); errors.Is(err, io.EOF) {
			return 0, nil
		} else if err != nil {
			line, _ = in.InputPos()
			return line - 1, errors.New("this isn't well-formed XML in UTF-8")
		}
	}
}

func (t *template) uses(field string) bool {
	return slices.ContainsFunc(t.parts, func(p part) bool { return p.field == field })
}

func (t *template) render(m *message) (body []byte) {
	for _, p := range t.parts {
		body = append(body, p.text...)
		text, value := m.lookUp(p.field)
		if p.field == descriptionField && !t.uses(countField) {
			text = m.countPrefix() + text
		}
		if t.markup != nil && value.Exists() {
			text = t.markup(text)
		}
		switch {
		case !p.isBare:
			body = append(body, t.escape(text)...)
		case value.Exists() && !value.IsString():
			body = value.Append(body)
		case value.Exists() || text != "":
			body = append(body, `"`+t.escape(text)+`"`...)
		default:
			body = append(body, "null"...)
		}
	}
	return body
}

// lookUp returns a placeholder's text, and its value if that is a part of the alert.
func (m *message) lookUp(field string) (text string, value cjson.Value) {
	value = m.root
	switch field {
	case "link":
		return m.link, cjson.Value{}
	case "api_key":
		return m.apiKey, cjson.Value{}
	case "":
		return "", cjson.Value{}
	case countField:
		value, _ = new(cjson.Document).Parse(strconv.Itoa(m.count())) // a number is valid JSON
	case "alert":
	default:
		if strings.HasPrefix(field, "advice") {
			value, _ = new(cjson.Document).Parse(string(m.Advice.AddTo(m.record))) // the record is valid JSON
		}
		for name := range strings.SplitSeq(field, ".") {
			value = value.Get(name)
		}
	}
	return asText(value), value
}

// asText returns a string's content, a list's items separated by commas, or else JSON.
func asText(value cjson.Value) string {
	if value.IsString() {
		return value.Text()
	} else if !value.IsArray() {
		return string(value.Append(nil))
	}
	items := make([]string, 0, value.Len())
	for item := range value.All() {
		items = append(items, asText(item))
	}
	return strings.Join(items, ", ")
}

func jsonContent(text string) string {
	quoted, _ := jsontext.Marshal(text) // a string can always be encoded
	return string(quoted[1 : len(quoted)-1])
}

func xmlContent(text string) string {
	var out bytes.Buffer
	_ = xml.EscapeText(&out, []byte(text)) // a buffer doesn't fail
	return out.String()
}

var control = lazyregexp.New(`[\p{Cc}\p{Zl}\p{Zp}]`)

// plainContent writes control characters as escapes such as \n, so that a value can't forge a line.
func plainContent(text string) string {
	return control.ReplaceAllStringFunc(text, func(c string) string { return strings.Trim(strconv.Quote(c), `"`) })
}

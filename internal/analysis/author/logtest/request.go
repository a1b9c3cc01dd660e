package logtest

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"unicode/utf8"

	"testudo/internal/analysis/author/explain"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/platform/cjson"
	"testudo/internal/platform/jsontext"
)

// Values of "error" in answers.
const (
	codeOK = iota
	codeBadJSON
	codeBadField
	codeUnknownCommand
	codeBadToken
	codeTooLong
)

// Maximum request sizes in bytes. A request with the explain option may be larger, so
// that a line of MaxLine bytes fits even if JSON escapes all of them.
const (
	maxRequest        = 64 << 10
	maxExplainRequest = 8 * MaxLine
)

// MaxLine is the maximum length of a log line in bytes. A node has the same limit for
// real messages.
const MaxLine = 64 << 10

// refusal is an error that rejects a request, with the code for the reply.
type refusal struct {
	code int
	text string
}

func (r *refusal) Error() string { return r.text }

func refuse(code int, format string, args ...any) error {
	return &refusal{code, fmt.Sprintf(format, args...)}
}

var errTooLong = refuse(codeTooLong, "(7315): Failure to receive message: size is bigger than expected")

// fields holds the members of a JSON object. Names are case-sensitive, which they wouldn't
// be when decoding into a struct.
type fields map[string]json.RawMessage

// text returns a string member; ok is false for any other type. Invalid UTF-8 is
// preserved, as it is in real events.
func (f fields) text(name string) (text string, ok bool) {
	if !utf8.Valid(f[name]) {
		var p cjson.Parser
		p.Reset(string(f[name]))
		text, kind := p.Scalar()
		return text, kind == '"'
	}
	err := json.Unmarshal(f[name], &text)
	return text, err == nil && !bytes.Equal(f[name], []byte("null"))
}

// object returns the named member if it is a JSON object, and nil otherwise.
func (f fields) object(name string) (object fields) {
	if json.Unmarshal(f[name], &object) != nil {
		return nil
	}
	return object
}

// answer handles a request and returns the encoded reply.
func (s *Server) answer(request []byte) ([]byte, error) {
	var r reply
	zero := 0
	r.Data.Code = &zero
	if err := s.do(request, &r.Data); err != nil {
		r = reply{Message: err.Error(), Error: codeBadField}
		if refused, ok := errors.AsType[*refusal](err); ok {
			r.Error = refused.code
		}
	}
	return jsontext.Marshal(&r)
}

// do executes a request. It returns an error only for an invalid request; problems with
// the ruleset or the event are added to the messages in d.
func (s *Server) do(request []byte, d *data) error {
	var r fields
	err := json.Unmarshal(request, &r)
	if len(request) > maxExplainRequest || len(request) > maxRequest && r.object("parameters").object("options")["explain"] == nil {
		return errTooLong
	}
	if err != nil {
		return badJSON(request, err)
	}
	if r["parameters"] == nil {
		return refuse(codeBadField, "(7313): 'parameters' JSON field not found")
	}
	parameters := r.object("parameters")
	if parameters == nil {
		return refuse(codeBadField, "(7317): 'parameters' JSON field value is not valid")
	}
	if r["command"] == nil {
		return refuse(codeBadField, "(7313): 'command' JSON field not found")
	}
	command, ok := r.text("command")
	if !ok {
		return refuse(codeBadField, "(7317): 'command' JSON field value is not valid")
	}
	switch command {
	case "log_processing":
		return s.processing(parameters, d)
	case "remove_session":
		return s.removal(parameters, d)
	}
	return refuse(codeUnknownCommand, "(7306): Unable to process command")
}

// shownJSON is the number of bytes of a malformed request that the error message
// quotes.
const shownJSON = 20

func badJSON(request []byte, err error) error {
	at := 0 // stays 0 for valid JSON that isn't an object
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		at = int(syntax.Offset)
		if syntax.Error() != endsEarly {
			at-- // Offset points just after the offending character
		}
	}
	from := max(at-shownJSON/2, 0)
	return refuse(codeBadJSON, "(7307): Error parsing JSON in position %d, ... %s ...", at, request[from:min(from+shownJSON, len(request))])
}

// endsEarly is the error text of encoding/json for truncated input.
const endsEarly = "unexpected end of JSON input"

// tokenLength is the length of a session token.
const tokenLength = 8

func (s *Server) removal(parameters fields, d *data) error {
	token, ok := parameters.text("token")
	if !ok {
		return refuse(codeBadToken, "(7316): Failure to remove session. token JSON field must be a string")
	}
	if len(token) != tokenLength {
		return refuse(codeBadToken, "(7309): '%s' is not a valid token", token)
	}
	if ended := s.sessions.remove(token); ended != nil {
		d.addSigma(ended.closeWindows())
		d.info("(7206): The session '%s' was closed successfully", token)
	} else {
		d.fail("(7004): No session found for token '%s'", token)
	}
	return nil
}

// lineRequest holds the parameters of a log_processing request.
type lineRequest struct {
	location, text string
	format         string
	token          string // "" if missing or invalid
	options        fields
	question       explain.Question
}

func parseLineRequest(parameters fields, d *data) (t lineRequest, err error) {
	for _, name := range []string{"location", "log_format"} {
		if text, ok := parameters.text(name); !ok || text == "" {
			return t, refuse(codeBadField, "(7308): '%s' JSON field is required and must be a string", name)
		}
	}
	t.location, _ = parameters.text("location")
	t.format, _ = parameters.text("log_format")
	if parameters["event"] == nil {
		return t, refuse(codeBadField, "(7313): 'event' JSON field not found")
	}
	var ok bool
	if t.text, ok = parameters.text("event"); !ok && len(parameters.object("event")) > 0 {
		var compact bytes.Buffer
		if err := json.Compact(&compact, parameters["event"]); err != nil {
			return t, err
		}
		t.text = compact.String()
	}
	if t.text == "" {
		return t, refuse(codeBadField, "(7317): 'event' JSON field value is not valid")
	}
	if len(t.text) > MaxLine {
		return t, errTooLong
	}
	if token := parameters["token"]; token != nil {
		t.token, ok = parameters.text("token")
		if !ok {
			t.token = string(token)
		}
		if !ok || len(t.token) != tokenLength {
			d.warn("(7309): '%s' is not a valid token", t.token)
			t.token = ""
		}
	}
	if parameters["options"] != nil {
		if t.options = parameters.object("options"); t.options == nil {
			d.warn("(7005): 'options' field must be a JSON object. The parameter will be ignored")
		}
	}
	if option := t.options["explain"]; option != nil {
		if json.Unmarshal(option, &t.question) != nil {
			return t, refuse(codeBadField, `'explain' must be an object such as {"steps":true,"rule":5710}`)
		}
		d.Explanation = new(Explanation)
	}
	return t, nil
}

// processing handles log_processing. It starts a new session unless the request has the
// token of an open one.
func (s *Server) processing(parameters fields, d *data) error {
	t, err := parseLineRequest(parameters, d)
	if err != nil {
		return err
	}
	var current *session
	if t.token != "" {
		if current = s.sessions.find(t.token); current == nil {
			d.warn("(7003): '%s' token expires", t.token)
		}
	}
	if current == nil {
		opened, problems, err := s.open()
		d.problems(problems)
		if err != nil {
			if !errors.Is(err, ruleset.ErrRefused) {
				d.fail("%v", err)
			}
			d.fail("(7311): Failure to initializing session")
			return nil
		}
		d.info("(7202): Session initialized with token '%s'", opened.token) //nolint:misspell // Wazuh's text
		current = opened
		if *d.Code < 0 {
			return nil // skip the line: logtest rejects some ruleset errors that a node tolerates
		}
	}
	d.Token = current.token
	var trace func(string)
	switch debug := t.options["rules_debug"]; string(debug) {
	case "", "false":
	case "true":
		trace = func(line string) { d.RulesDebug = append(d.RulesDebug, line) }
	default:
		d.warn("(7006): 'rules_debug' field must be a boolean. The parameter will be ignored")
	}
	r, err := current.process(&t, s.c.Host, trace)
	if err != nil {
		d.fail("%v", err)
		d.fail("(7312): Failed to process the event")
		return nil
	}
	if r.undecoded != nil {
		d.warn("The Windows event has no fields, because %v. Copy it from <Event to </Event>.", r.undecoded)
	}
	if r.isUnfinished {
		d.warn("The container's line is unfinished; a node waits for its next piece. This is the result for the line so far.")
	}
	if r.events > 1 {
		d.warn("The line holds %d events. This is the result with the highest level.", r.events)
	}
	d.Output, d.Alert = r.output, &r.alert
	if r.rule != nil {
		d.Advice = r.rule.Advice()
	}
	d.addSigma(r.report.Sigma)
	if d.Explanation != nil {
		d.Explanation.Report = r.report
	}
	if r.rule != nil && s.c.Alert.Techniques != nil {
		d.unknownTechniques(r.rule.Mitre, s.c.Alert.Techniques)
	}
	return nil
}

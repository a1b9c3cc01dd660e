package webui

import (
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"sort"
	"strconv"
	"strings"

	"testudo/internal/api/functions/destinationapi"
	"testudo/internal/api/functions/settingsapi"
	"testudo/internal/installation/config"
)

// maxDestinationForm leaves room for a chain of certificates.
const maxDestinationForm = 128 << 10

// destinationForm is the data of destinationnew.html. It never holds a secret.
type destinationForm struct {
	Type   *destinationapi.Type
	Values url.Values
	Groups []option

	Protocols, Formats []option
	MailServer         string // the one in use, if any

	Refusal, Wrong string // Wrong is the field that Refusal is about, if any
}

// secretFields are left out of a form that is shown again.
var secretFields = []string{"url", "key", "password"}

// fieldTitles has the words with which a refusal names a field of destinationapi.Spec.
var fieldTitles = map[string]string{
	"name": "Name", "url": "URL", "key": "Key", "ca": "Certificate authority", "level": "Level", "groups": "Groups",
	"to": "Recipient", "from": "Sender", "server": "Server", "username": "User name", "password": "Password",
}

// newDestination shows the form for one type of destination, and adds the destination.
func (h *Handler) newDestination(r *request) (content, error) {
	if err := requireDestinationRight(r); err != nil {
		return content{}, err
	}
	values := r.URL.Query()
	if r.Method == http.MethodPost {
		values = r.PostForm
	}
	form := &destinationForm{Type: destinationapi.TypeNamed(values.Get("type")), Values: url.Values{"noise": {config.NoiseFold}}}
	if form.Type == nil {
		return content{redirect: settingsPath + "/destinations"}, nil
	}
	if r.Method == http.MethodPost {
		var answer struct{ Data destinationapi.Change }
		body := must(json.Marshal(form.spec(values)))
		err := h.do(r, http.MethodPost, "/destinations", body, &answer)
		if err == nil {
			done := &answer.Data
			return h.showDestinations(r, &destinationsPage{Lines: done.AddedLines(), IsDone: isEverywhere(&done.Outcome), Added: done.Name})
		}
		if !form.refuse(err, values) {
			return content{}, err
		}
	}
	h.addChoices(r, form)
	return content{template: "destinationnew", title: "Add a destination", data: form, still: true}, nil
}

// spec returns what a posted form asks for.
func (f *destinationForm) spec(posted url.Values) destinationapi.Spec {
	s := destinationapi.Spec{Type: f.Type.Name, Name: strings.TrimSpace(posted.Get("name")), Options: postedOptions(posted)}
	if f.Type.Has("noise") && posted.Get("noise") == "" {
		s.Noise = config.NoiseSend
	}
	return s
}

// postedOptions returns the settings in a form that adds or edits a destination.
func postedOptions(posted url.Values) destinationapi.Options {
	text := func(name string) string { return strings.TrimSpace(posted.Get(name)) }
	o := destinationapi.Options{
		URL: text("url"), Key: text("key"), CA: text("ca"), Groups: posted["groups"],
		To: text("to"), From: text("from"), Server: text("server"), Username: text("username"), Password: posted.Get("password"),
		Protocol: text("protocol"), Format: text("format"),
	}
	o.Level, _ = strconv.Atoi(text("level")) // checked below
	if text("level") != "" && o.Level == 0 {
		o.Level = -1 // so that the master refuses it, instead of taking the default
	}
	return o
}

// refuse keeps the user's input, and says what is wrong. It reports false if the user can't mend err.
func (f *destinationForm) refuse(err error, posted url.Values) bool {
	f.Refusal = destinationRefusal(err)
	field, reason, _ := strings.Cut(strings.TrimPrefix(f.Refusal, "mail."), ": ")
	if title := fieldTitles[field]; title != "" {
		f.Wrong = field
		f.Refusal = "“" + title + "”: " + reason
	}
	f.Values = url.Values{}
	for name, values := range posted {
		if !slices.Contains(secretFields, name) {
			f.Values[name] = values
		}
	}
	return f.Refusal != ""
}

// addChoices fills the form's lists. A ticked group stays ticked even if it is gone, or the form would
// silently select all agents.
func (h *Handler) addChoices(r *request, f *destinationForm) {
	ticked := f.Values["groups"]
	groups := slices.Concat(h.groupNames(r), ticked)
	sort.Strings(groups)
	for _, name := range slices.Compact(groups) {
		f.Groups = append(f.Groups, option{name, name, slices.Contains(ticked, name)})
	}
	for _, name := range destinationapi.SyslogProtocols {
		f.Protocols = append(f.Protocols, option{name, strings.ToUpper(name), name == f.Values.Get("protocol")})
	}
	for _, name := range destinationapi.SyslogFormats {
		f.Formats = append(f.Formats, option{name, name, name == f.Values.Get("format")})
	}
	if f.Type.Name != destinationapi.TypeMail {
		return
	}
	var answer struct{ Data settingsapi.Settings }
	if h.get(r, "/settings?keys=mail.server", &answer) == nil && len(answer.Data.Items) == 1 { // it is only a hint
		f.MailServer = strings.Join(answer.Data.Items[0].Values, "")
	}
}

// destinationInput is the data of the template "destination-input".
type destinationInput struct {
	Name, Label, Hint, Value    string
	IsSecret, IsNeeded, IsWrong bool
}

// Input returns the field for a member of destinationapi.Spec.
func (f *destinationForm) Input(name, hint string) destinationInput {
	isFirstMail := f.Type.Name == destinationapi.TypeMail && f.MailServer == ""
	return destinationInput{
		Name:     name,
		Label:    fieldTitles[name],
		Hint:     hint,
		Value:    f.Values.Get(name),
		IsSecret: slices.Contains(secretFields, name),
		IsNeeded: slices.Contains(f.Type.Needs, name) || isFirstMail && (name == "server" || name == "from"),
		IsWrong:  name == f.Wrong,
	}
}

package webui

import (
	"crypto/rand"
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"testudo/internal/api/functions/settingsapi"
	"testudo/internal/installation/errcode"
)

// maxSettingsForm leaves room for a chain of certificates, which a form sends twice.
const maxSettingsForm = 256 << 10

// settingsPage is the data of settings.html.
type settingsPage struct {
	Checklist checklist
	Problems  []string // why the files aren't in force
	Cards     []*settingsCard
}

// settingsCard is a form with the present settings, and the result of its last use.
type settingsCard struct {
	*settingsForm
	inputs []*settingInput

	Outcome  *settingsapi.Outcome
	Refusal  string
	Deletion *deletionWarning // the user must confirm the change
}

// settings shows the tab General. A user who may not read it gets their first tab.
func (h *Handler) settings(r *request) (content, error) {
	if !settingsapi.MayRead(r.who.Permissions) {
		tabs := settingsTabs(r.who.Permissions, "")
		if len(tabs) == 0 {
			return content{}, denied("the settings", settingsapi.ToRead.Action)
		}
		return content{redirect: tabs[0].Path}, nil
	}
	var all settingsapi.Settings
	if !r.isUpdate() { // an update replaces only the states
		var err error
		if all, err = h.readSettings(r); err != nil {
			return content{}, err
		}
	}
	return h.newSettingsPage(r, all).content(), nil
}

// readSettings returns the settings of all forms.
func (h *Handler) readSettings(r *request) (settingsapi.Settings, error) {
	var keys []string
	for _, form := range settingsForms {
		for _, f := range form.fields {
			keys = append(keys, f.key)
		}
	}
	var answer struct{ Data settingsapi.Settings }
	err := h.get(r, "/settings?keys="+strings.Join(keys, ","), &answer)
	return answer.Data, err
}

func (h *Handler) newSettingsPage(r *request, all settingsapi.Settings) *settingsPage {
	p := &settingsPage{Checklist: h.checklist(r), Problems: all.Problems}
	if line, err := h.clusterLine(r); err == nil { // otherwise the master's judgement stands
		p.Checklist.noteExposed(line.Exposed())
	}
	for i := range settingsForms {
		card := newSettingsCard(r, &settingsForms[i], all)
		card.suggest()
		p.Cards = append(p.Cards, card)
	}
	return p
}

func (p *settingsPage) content() content {
	return content{template: "settings", title: "Settings", data: p}
}

// newSettingsCard leaves out the fields whose settings are missing in all.
func newSettingsCard(r *request, form *settingsForm, all settingsapi.Settings) *settingsCard {
	card := &settingsCard{settingsForm: form}
	for _, f := range form.fields {
		i := slices.IndexFunc(all.Items, func(s settingsapi.Setting) bool { return s.Key == f.key })
		if i >= 0 {
			card.inputs = append(card.inputs, newSettingInput(f, all.Items[i], settingsapi.MayChange(r.who.Permissions)))
		}
	}
	return card
}

// input returns the field of a key, or nil.
func (c *settingsCard) input(key string) *settingInput {
	for _, in := range c.inputs {
		if in.Key == key {
			return in
		}
	}
	return nil
}

// suggest fills the unset fields with their suggestions, while the form's feature is off.
func (c *settingsCard) suggest() {
	toggle := c.input(c.suggestsWhile)
	if toggle == nil || toggle.IsSet && toggle.Value != "false" {
		return
	}
	for _, in := range c.inputs {
		if !in.IsSet && !in.IsLocked && in.field.suggestion != "" {
			in.Value = in.field.suggestion
			in.IsSuggested = true
		}
	}
}

func (c *settingsCard) where(holds func(*settingInput) bool) []*settingInput {
	return slices.DeleteFunc(slices.Clone(c.inputs), func(in *settingInput) bool { return !holds(in) })
}

// Common returns the fields that are always in view.
func (c *settingsCard) Common() []*settingInput {
	return c.where(func(in *settingInput) bool { return !in.field.isRare })
}

// Rare returns the other fields.
func (c *settingsCard) Rare() []*settingInput {
	return c.where(func(in *settingInput) bool { return in.field.isRare })
}

// UnfoldsRare reports whether the user must see one of the rare fields.
func (c *settingsCard) UnfoldsRare() bool {
	return slices.ContainsFunc(c.Rare(), (*settingInput).isUnusual)
}

// IsOpen reports whether the user can change some field.
func (c *settingsCard) IsOpen() bool {
	return slices.ContainsFunc(c.inputs, func(in *settingInput) bool { return !in.IsLocked })
}

// OffersRandom reports whether the form has the button that makes up an enrolment password. It goes away
// once a password is set, because one click would break the commands that people have copied.
func (c *settingsCard) OffersRandom() bool {
	in := c.input(enrolmentPassword)
	return in != nil && !in.IsSet && !in.IsLocked
}

// OffersOpen reports whether the form has the button that confirms open enrolment.
func (c *settingsCard) OffersOpen() bool {
	in := c.input(openEnrolment)
	return c.OffersRandom() && in != nil && in.Value != "true" && !in.IsLocked
}

// IsEverywhere reports whether the change is in force on all nodes, without a warning.
func (c *settingsCard) IsEverywhere() bool { return isEverywhere(c.Outcome) }

// saveSettings saves one form, and shows the tab with the result in that form's card.
func (h *Handler) saveSettings(r *request) (content, error) {
	if !settingsapi.MayChange(r.who.Permissions) {
		return content{}, forbidden("change the settings", settingsapi.ToChange.Action)
	}
	form := findSettingsForm(r.PostForm.Get("form"))
	if form == nil {
		return content{}, errStaleForm
	}
	all, err := h.readSettings(r)
	if err != nil {
		return content{}, err
	}
	card := newSettingsCard(r, form, all)
	changes := card.changes(r)

	card.Deletion, err = h.warnOfDeletion(r, all, changes)
	var outcome *settingsapi.Outcome
	if err == nil && card.Deletion == nil {
		outcome, err = h.updateSettings(r, changes)
	}
	if outcome == nil {
		card.keep(r)
		if err != nil {
			card.refuse(err, h.explain(err))
		}
	} else {
		all, err = h.readSettings(r)
		if err != nil { // the user must still learn the outcome
			all.Problems = []string{"the settings can’t be read again: " + err.Error()}
		}
		card = newSettingsCard(r, form, all)
		card.Outcome = outcome
	}

	p := h.newSettingsPage(r, all)
	p.Cards[slices.IndexFunc(p.Cards, func(c *settingsCard) bool { return c.Name == form.Name })] = card
	return p.content(), nil
}

// changes returns the changes that a posted form asks for.
func (c *settingsCard) changes(r *request) []settingsapi.KeyChange {
	changes := []settingsapi.KeyChange{}
	for _, in := range c.inputs {
		change, isChanged := in.change(r.PostForm)
		if in.Key == enrolmentPassword && r.PostForm.Has("random") && change.Version != "" {
			change.Values, change.Unset = []string{rand.Text()}, false
			isChanged = true
		}
		if in.Key == openEnrolment && r.PostForm.Has("keep-open") && change.Version != "" {
			change.Values, change.Unset = []string{"true"}, false
			isChanged = true
		}
		if isChanged {
			changes = append(changes, change)
		}
	}
	return changes
}

// updateSettings saves the changes. The outcome is nil if there is an error.
func (h *Handler) updateSettings(r *request, changes []settingsapi.KeyChange) (*settingsapi.Outcome, error) {
	body := must(json.Marshal(map[string][]settingsapi.KeyChange{"changes": changes}))
	var answer struct{ Data settingsapi.Outcome }
	if err := h.do(r, http.MethodPut, "/settings", body, &answer); err != nil {
		return nil, err
	}
	h.clusters.forget() // it says where enrolment is open
	return &answer.Data, nil
}

func (c *settingsCard) keep(r *request) {
	for _, in := range c.inputs {
		in.keep(r.PostForm)
	}
}

// refuse says why a change has failed, and marks the field that the reason names first.
func (c *settingsCard) refuse(err error, p *problem) {
	refusal, _ := errcode.As(err)
	switch {
	case refusal != nil && refusal.Code == errcode.SettingChanged:
		c.Refusal = "Nothing was saved, because someone has changed a setting meanwhile."
		return
	case refusal == nil || refusal.Code != errcode.InvalidSetting:
		c.Refusal = p.Title + " " + p.Text
		return
	}
	reason, _ := refusal.Extra.(string)
	named := c.where(func(in *settingInput) bool { return strings.Contains(reason, in.Key) })
	if len(named) == 0 {
		c.Refusal = "Nothing was saved: " + strings.TrimSuffix(reason, ".") + "."
		return
	}
	in := slices.MinFunc(named, func(a, b *settingInput) int { return strings.Index(reason, a.Key) - strings.Index(reason, b.Key) })
	if _, own, isOwn := strings.Cut(reason, in.Key+": "); isOwn {
		reason = own
	}
	in.Mistake = strings.TrimSpace(sentence(reason) + " " + in.Mistake)
	c.Refusal = "Nothing was saved. Correct the field “" + in.Label() + "”."
}

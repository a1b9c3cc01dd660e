package webui

import (
	"encoding/base64"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"

	"testudo/internal/api/functions/editapi"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/textfile"
)

const (
	ruleFilePath = rulesPath + "/file"
	agentConf    = "agent.conf"
)

// editorPath returns the URL of the view that shows and edits a file, or "" if there is none.
func editorPath(file string) string {
	if !editapi.IsText(file) {
		return ""
	}
	if group, _ := splitGroupFile(file); group != "" {
		return groupViewPath(group) + "/configuration"
	}
	return ruleFilePath + "?path=" + url.QueryEscape(file)
}

// draft is the state of an edit. It lives only in the form, so any node can take the next step.
type draft struct {
	Action  string // the form's URL
	Text    string
	Version string // version of the file that the edit began with
	Base    string // the file's text at that version; in base64, because browsers change the line ends in a form
}

func draftIn(r *http.Request) draft {
	return draft{
		Action:  r.URL.RequestURI(),
		Text:    r.PostForm.Get("text"),
		Version: r.PostForm.Get("version"),
		Base:    r.PostForm.Get("base"),
	}
}

// editorPage is the data of editor.html.
type editorPage struct {
	File     editapi.Text // as it is now
	Up       link
	Tabs     []tab
	Form     draft
	HasField bool // false if the file is only shown

	Done, Problem string
	Conflict      *conflict
	Mistakes      []textMistake
	Changes       []diffLine // from File to Form
	Reviewed      string     // the version of the checked text; empty if the text can't be saved
}

// conflict is a change that somebody else has made during an edit.
type conflict struct {
	Verb    string // "changed", "created" or "deleted"
	Changes []diffLine
}

// textMistake is a mistake with the lines around it.
type textMistake struct {
	editapi.Mistake
	Excerpt []diffLine
}

// Lines returns the lines of the stored file.
func (p *editorPage) Lines() []diffLine { return numberLines(p.File.Text) }

func (h *Handler) editRuleFile(r *request) (content, error) {
	return h.edit(r, r.URL.Query().Get("path"), &editorPage{Up: link{"All files", rulesPath}})
}

func (h *Handler) editGroupFile(r *request) (content, error) {
	group := r.PathValue("name")
	return h.edit(r, groupsDir+group+"/"+agentConf, &editorPage{Up: link{"All groups", groupsPath}, Tabs: r.groupTabs(group)})
}

// edit shows a file. A POST checks the text in the form, saves it, or deletes the file.
func (h *Handler) edit(r *request, file string, p *editorPage) (c content, err error) {
	if p.File, err = h.readText(r, file); err != nil {
		return c, err
	}
	c = content{template: "editor", title: path.Base(file), data: p, still: true}
	if r.Method != http.MethodPost {
		err = p.open(r)
		if !p.File.Exists && r.URL.Query().Has("example") {
			p.Form.Text = h.exampleFor(p.File.Path)
		}
		return c, err
	}
	p.Form = draftIn(r.Request)
	p.HasField = r.PostForm.Has("text")
	c.redirect, err = h.submitDraft(r, p)
	if errcode.Has(err, errcode.FileChanged) {
		p.File, err = h.readText(r, file)
		p.showConflict()
	} else if f, ok := errcode.As(err); ok && f.Class == errcode.ClassBadRequest {
		p.Problem = sentence(f.Message())
		err = nil
	}
	return c, err
}

func (h *Handler) readText(r *request, file string) (editapi.Text, error) {
	var answer struct{ Data editapi.Text }
	err := h.get(r, "/files/text?path="+url.QueryEscape(file), &answer)
	return answer.Data, err
}

// open begins an edit, if the user may change the file.
func (p *editorPage) open(r *request) error {
	f := &p.File
	if !f.Exists && f.ReadOnly != "" {
		return &problem{http.StatusNotFound, "There is no such file.", "You can’t create it here: " + f.ReadOnly + "."}
	}
	if saved := r.URL.Query().Get("saved"); saved != "" && saved == f.Version {
		p.Done = "The file is saved on the master, which sends it to the other nodes."
	} else if saved != "" {
		p.Done = "The file has changed again since you saved it. This is its present text."
	}
	p.HasField = f.ReadOnly == ""
	p.Form = draft{Action: editorPath(f.Path), Text: strings.TrimPrefix(f.Text, byteOrderMark)}
	p.rebase()
	return nil
}

// rebase bases the edit on the present version of the file.
func (p *editorPage) rebase() {
	p.Form.Version = p.File.Version
	p.Form.Base = base64.RawURLEncoding.EncodeToString([]byte(p.File.Text))
}

// submitDraft checks, saves or deletes, as the form asks. After a change of the file it returns the URL to redirect to.
func (h *Handler) submitDraft(r *request, p *editorPage) (next string, _ error) {
	if r.PostForm.Get("seen") == p.File.Version {
		p.rebase()
	}
	p.Form.Action = editorPath(p.File.Path)
	target := "/files/text?" + url.Values{"path": {p.File.Path}, "version": {p.Form.Version}}.Encode()
	text := withLineEndsOf(p.File.Text, p.Form.Text)
	version := editapi.VersionOf(text)
	switch {
	case r.PostForm.Has("delete"):
		if err := h.do(r, http.MethodDelete, target, nil, nil); err != nil {
			return "", err
		}
		return rulesPath + "?deleted=1", nil
	case r.PostForm.Get("save") == version && version != p.File.Version: // the API records a refusal too
		err := h.do(r, http.MethodPut, target, []byte(text), nil)
		if err == nil {
			return address(r.URL.EscapedPath(), r.URL.Query(), "saved", version), nil
		}
		if p.File.ReadOnly == "" {
			return "", err
		}
		fallthrough
	case p.File.ReadOnly != "":
		p.Problem = sentence(p.File.ReadOnly)
		return "", nil
	case version == p.File.Version: // as after a save whose answer was lost
		p.rebase()
		p.Done = "The file has this text already, so there is nothing to save."
	case p.Form.Version != p.File.Version:
		return "", errcode.New(errcode.FileChanged, nil)
	case r.PostForm.Has("save"):
		p.Problem = "You have edited the text since the check. Look at the new difference, and save again."
	}
	return "", h.review(r, p, text)
}

// review finds the mistakes in a text, and its difference from the file.
func (h *Handler) review(r *request, p *editorPage, text string) error {
	if text == "" {
		return errcode.New(errcode.EmptyFile, nil)
	}
	var answer struct{ Data []editapi.Mistake }
	target := "/files/check?path=" + url.QueryEscape(p.File.Path)
	if err := h.do(r, http.MethodPost, target, []byte(text), &answer); err != nil {
		return err
	}
	lines := strings.Split(strings.TrimSuffix(textfile.UnixLines(text), "\n"), "\n")
	for _, m := range answer.Data {
		m.Line = min(m.Line, len(lines))
		m.Text = sentence(m.Text)
		p.Mistakes = append(p.Mistakes, textMistake{m, excerpt(lines, m.Line)})
	}
	if slices.ContainsFunc(answer.Data, func(m editapi.Mistake) bool { return m.Refuses }) {
		p.Done = ""
		p.Problem = "Correct the mistake below, and check again."
		return nil
	}
	if text != p.File.Text {
		p.Changes = difference(p.File.Text, text)
		p.Reviewed = editapi.VersionOf(text)
	}
	return nil
}

// showConflict fills in p.Conflict with the changes to the file since the edit began.
func (p *editorPage) showConflict() {
	base, _ := base64.RawURLEncoding.DecodeString(p.Form.Base) // without it, every line shows as new
	base = base[:min(len(base), editapi.MaxText)]
	p.Conflict = &conflict{Verb: "changed", Changes: difference(string(base), p.File.Text)}
	if !p.File.Exists {
		p.Conflict.Verb = "deleted"
	} else if p.Form.Version == editapi.NoFile {
		p.Conflict.Verb = "created"
	}
}

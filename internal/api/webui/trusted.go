package webui

import (
	"encoding/json"
	"net/http"
	"net/url"
	"strings"

	"testudo/internal/api/functions/editapi"
	"testudo/internal/installation/errcode"
)

const trustedPath = prefix + "trusted"

// trustedPage is the data of trusted.html.
type trustedPage struct {
	pager
	editapi.TrustedAddresses
	trustForm
	Tabs      []tab
	MayChange bool
	Done      string // the action that redirected here: "added" or "removed"
}

// trustForm is the data of trustform.html, and of the form below the list.
type trustForm struct {
	IP, Reason string
	Back       string
	Refusal    string
}

// trusted lists the trusted addresses.
func (h *Handler) trusted(r *request) (content, error) {
	if !editapi.MayReadTrusted(r.who.Permissions) {
		return content{}, denied("the trusted addresses", "lists:read")
	}
	var answer struct{ Data editapi.TrustedAddresses }
	if err := h.get(r, "/trusted-addresses", &answer); err != nil {
		return content{}, err
	}
	p := &trustedPage{pager: newPager(r), TrustedAddresses: answer.Data, Tabs: blockTabs(trustedPath), Done: r.URL.Query().Get("done")}
	p.MayChange = editapi.MayTrust(r.who.Permissions) && p.Note == "" && p.ReadOnly == ""
	p.Total = len(p.Items)
	p.Items = rowsOfPage(&p.pager, p.Items)
	return content{template: "trusted", title: "Trusted addresses", data: p, still: true, redirect: p.overrun()}, nil
}

// newTrusted shows the form for a trusted address, and adds it. After a refusal, the form keeps its values.
func (h *Handler) newTrusted(r *request) (content, error) {
	if !editapi.MayTrust(r.who.Permissions) {
		return content{}, forbidden("trust addresses", editapi.TrustAction)
	}
	values := r.URL.Query()
	if r.Method == http.MethodPost {
		values = r.PostForm
	}
	form := trustForm{IP: strings.TrimSpace(values.Get("ip")), Reason: values.Get("reason"), Back: backOf(values)}
	if r.Method == http.MethodPost {
		body := must(json.Marshal(map[string]string{"ip": form.IP, "reason": form.Reason}))
		err := h.do(r, http.MethodPost, "/trusted-addresses", body, nil)
		refusal, _ := errcode.As(err)
		isMistake := refusal != nil && (refusal.Code == errcode.InvalidTrust || refusal.Code == invalidRequest)
		if !isMistake {
			return content{redirect: trustedPath + "?done=added"}, err
		}
		form.Refusal = sentence(refusal.Message())
	}
	return content{template: "trustform", title: "Trust an address", data: form, still: true}, nil
}

// removeTrusted removes an entry. An entry that is gone already is no error.
func (h *Handler) removeTrusted(r *request) (content, error) {
	err := h.do(r, http.MethodDelete, "/trusted-addresses?"+url.Values{"ip": {r.PostForm.Get("ip")}}.Encode(), nil, nil)
	if errcode.Has(err, errcode.UnknownTrust) {
		return content{redirect: trustedPath}, nil
	}
	return content{redirect: trustedPath + "?done=removed"}, err
}

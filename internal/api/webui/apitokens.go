package webui

import (
	"net/http"
	"net/url"
	"time"

	"testudo/internal/api/call/rbac"
)

const apiTokensPath = settingsPath + "/tokens"

// readsAPITokens reports whether a user sees everybody's tokens. The view shows other users their own.
func readsAPITokens(p rbac.Permissions) bool {
	return p.AllowsAll("security:read", "user:id") || p.Allows("security:revoke", "*:*:*")
}

// apiTokenRow is a token in the answer of listAPITokens.
type apiTokenRow struct {
	Name, Maker   string
	Roles         []string
	Expires       time.Time
	LastUsed      time.Time `json:"last_used"`
	State, Reason string
	MayRemove     bool `json:"may_remove"`
}

// apiTokensPage is the data of apitokens.html.
type apiTokensPage struct {
	pager
	Tokens    []apiTokenRow
	SeesAll   bool
	IsRemoved bool
}

// readAPITokens returns the API tokens that the user may see.
func (h *Handler) readAPITokens(r *request) ([]apiTokenRow, error) {
	var answer struct {
		Data struct{ Tokens []apiTokenRow }
	}
	err := h.get(r, "/security/tokens", &answer)
	return answer.Data.Tokens, err
}

func (h *Handler) apiTokens(r *request) (content, error) {
	tokens, err := h.readAPITokens(r)
	if err != nil {
		return content{}, err
	}
	p := &apiTokensPage{
		pager:     newPager(r),
		SeesAll:   readsAPITokens(r.who.Permissions),
		IsRemoved: r.URL.Query().Get("done") == "removed",
	}
	p.Base = apiTokensPath
	p.Total = len(tokens)
	p.Tokens = rowsOfPage(&p.pager, tokens)
	return content{template: "apitokens", title: "API tokens", data: p, still: true, redirect: p.overrun()}, nil
}

func (h *Handler) removeAPIToken(r *request) (content, error) {
	if err := h.do(r, http.MethodDelete, "/security/tokens/"+url.PathEscape(r.PostForm.Get("name")), nil, nil); err != nil {
		return content{}, err
	}
	return content{redirect: apiTokensPath + "?done=removed"}, nil
}

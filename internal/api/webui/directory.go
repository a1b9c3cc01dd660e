package webui

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"testudo/internal/api/access/directory"
	"testudo/internal/api/access/userdb"
	"testudo/internal/api/contract"
	"testudo/internal/installation/errcode"
)

// The permissions about users and roles.
const (
	securityRead       = "security:read"
	securityCreate     = "security:create"
	securityCreateUser = "security:create_user"
	securityUpdate     = "security:update"
	securityDelete     = "security:delete"
)

// openDirectory reads the users and roles that the user may see. Its changes run as operations of the API.
func (h *Handler) openDirectory(r *request) (*directory.Directory, error) {
	return directory.Open(r.Context(), func(_ context.Context, function string, args directory.Args) ([]directory.Item, error) {
		method, target, body := securityRequest(function, args)
		var answer affected[directory.Item]
		if err := h.do(r, method, target, body, &answer); err != nil {
			return nil, err
		}
		if failed := answer.Data.Failed; len(failed) > 0 {
			return nil, errcode.New(errcode.Code(failed[0].Error.Code), nil)
		}
		return answer.Data.Items, nil
	})
}

// securityRequest returns the request that makes the API call a function of the module wazuh.security.
func securityRequest(function string, args directory.Args) (method, target string, body []byte) {
	operations := contract.All()
	op := operations[slices.IndexFunc(operations, func(op *contract.Operation) bool {
		return len(op.Calls) == 1 && op.Calls[0].Module == "wazuh.security" && op.Calls[0].Function == function
	})]
	path := op.Path
	query := url.Values{}
	members := directory.Args{}
	for name, value := range args {
		text := fmt.Sprint(value)
		if ids, isList := value.([]string); isList {
			text = strings.Join(ids, ",")
		}
		switch p := op.Param(name); {
		case p == nil:
			members[name] = value
		case p.In == contract.InPath:
			path = strings.Replace(path, "{"+name+"}", text, 1)
		default:
			query.Set(name, text)
		}
	}
	if op.Body != nil {
		body = must(json.Marshal(members))
	}
	return op.Method, path + "?" + query.Encode(), body
}

// explainChange turns the directory's own errors into problems.
func explainChange(err error) error {
	if errors.Is(err, userdb.ErrExceeds) {
		return &problem{http.StatusForbidden, "Nothing was changed.", sentence(err.Error()) + " Ask an administrator."}
	}
	if _, isIncomplete := errors.AsType[*directory.IncompleteError](err); isIncomplete {
		return &problem{http.StatusConflict, "The change is incomplete.", sentence(err.Error())}
	}
	return err
}

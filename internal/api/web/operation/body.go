package operation

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
	"unicode/utf8"

	"testudo/internal/api/call/result"
	"testudo/internal/api/contract"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/jsontext"
)

// body checks that a request body is valid UTF-8. If the operation takes a JSON object, it
// also validates the body against the schema and returns its members. want is nil if the
// operation takes no body.
func (c checker) body(want *contract.Body, body []byte) (result.Object, error) {
	if !utf8.Valid(body) {
		return nil, errcode.New(errcode.NotUTF8, nil)
	}
	if want == nil || want.Type != contract.Object {
		return nil, nil
	}
	if body = bytes.Trim(body, " \t\r\n"); len(body) == 0 {
		return nil, invalid("The body is empty, but must be a JSON object")
	}
	if err := jsontext.Validate(body, maxDepth); err != nil {
		return nil, invalid("The body is not valid JSON of at most %d levels: %s", maxDepth, err.Error())
	}
	if typeOf(body) != contract.Object {
		return nil, invalid("The body is not of type 'object'")
	}
	if result.HasTypeMarker(body) { // a Wazuh node would run it as code
		return nil, invalid("The body has a member name that the cluster protocol reserves")
	}
	if err := c.object(&want.Schema, "", body); err != nil {
		return nil, err
	}
	return result.SplitObject(body)
}

// checkContentType returns error 6002 unless the Content-Type header matches the type that
// the operation expects.
func checkContentType(want *contract.Body, header string) error {
	given, _, _ := strings.Cut(header, ";")
	given = cmp.Or(strings.TrimSpace(given), "application/octet-stream")
	if !strings.EqualFold(given, want.ContentType) {
		return errcode.New(errcode.ContentType, "send "+want.ContentType)
	}
	return nil
}

// checkUpload refuses an empty upload.
func checkUpload(want *contract.Body, body []byte) error {
	switch {
	case len(body) > 0:
		return nil
	case want.ContentType == "application/xml":
		// For an empty group configuration, return a database error's number, as Wazuh
		// does.
		return &errcode.Error{Code: errcode.DatabaseRead, Class: errcode.ClassBadRequest, Extra: errcode.EmptyUpload.Text(), CommandError: true}
	}
	return errcode.New(errcode.EmptyUpload, nil)
}

// checkKnown returns an error if the object has members that the schema doesn't list.
func checkKnown(s *contract.Schema, members result.Object) error {
	var unknown []string
	for _, given := range members {
		if !slices.ContainsFunc(s.Members, func(m contract.Member) bool { return m.Name == given.Name }) {
			unknown = append(unknown, given.Name)
		}
	}
	if len(unknown) > 0 {
		return invalid("Invalid field found {'%s'}", clip(strings.Join(unknown, "', '")))
	}
	return nil
}

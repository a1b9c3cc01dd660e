package web

import (
	"encoding/base64"
	"errors"
	"net/http"
	"testing"
)

// Each check accepts a right answer and refuses a wrong one.
func TestExpectations_Checks(t *testing.T) {
	items := func(list string) string { return `{"data":{"affected_items":[` + list + `]}}` }
	token := func(claims string) string {
		return `{"data":{"token":"h.` + base64.RawURLEncoding.EncodeToString([]byte(claims)) + `.s"}}`
	}
	for _, test := range []struct{ function, args, right, wrong string }{
		{"sort_response", `{"key":"a"}`, items(`{"a":"a"},{"a":"B"}`), items(`{"a":"B"},{"a":"a"}`)},
		{"sort_response", `{"key":"a.b,c","reverse":true}`, items(`{"a":{"b":1},"c":10},{"a":{"b":1},"c":9}`), items(`{"c":9},{"c":10}`)},
		{"sort_response", `{}`, items(`9,10`), items(`10,9`)},
		{"select_key_affected_items", `{"select_key":"os.name"}`, items(`{"id":1,"os":{"name":1}}`), items(`{"os":{"name":1,"arch":1}}`)},
		{"distinct_key", `{}`, items(`{"a":1},{"a":2}`), items(`{"a":1,"b":2},{"b":2,"a":1}`)},
		{"expected_value", `{"key":"a","expected_values":"x,y"}`, items(`{"a":"x"},{"a":["z","y"]}`), items(`{"a":"x"},{"a":"z"}`)},
		{"expected_value", `{"key":"a","expected_values":"x"}`, items(`{"a":"x"}`), items(``)},
		{"count_elements", `{"n":1}`, items(`1`), items(`1,2`)},
		{"validate_search", `{"text":"name"}`, items(`{"a":{"b":["Surname"]}}`), items(`{"name":"x"}`)},
		{"validate_key_not_in_response", `{"key":"a"}`, items(`{"b":1}`), items(`{"a":null}`)},
		{"validate_data_dict_field", `{"fields_dict":{"l":{"count":"int"}}}`, `{"data":{"l":[{"count":1}]}}`, `{"data":{"l":[{"number":1}]}}`},
		{"validate_group_configuration", `{"field":"a","value":"x"}`, items(`{"config":{"s":{"a":"x"}}}`), items(`{"config":{"s":{"a":"y"}}}`)},
		{"validate_auth_context", `{"expected_roles":[1]}`, token(`{"rbac_roles":[1]}`), token(`{"rbac_roles":[1,2]}`)},
		{"token_raw_format", `{}`, `h.c.s`, token(`{}`)},
		{"response_is_different", `{"response_value":"a","unexpected_value":3}`, `{"data":{"a":4}}`, `{"data":{"a":3}}`},
		{"response_is_different", `{"response_value":"a","unexpected_value":3}`, `{"data":{"a":4}}`, `{"data":{}}`},
	} {
		for _, answer := range []string{test.right, test.wrong} {
			c := &verifier{player: &player{t: t}, line: &expectation{}, raw: answer}
			if err := decodeJSON([]byte(test.args), &c.args); err != nil {
				t.Fatal(err)
			}
			_ = decodeJSON([]byte(answer), &c.body) // ignore the error: an answer that is just a token isn't JSON
			if err := verifiers[test.function](c); (err == nil) != (answer == test.right) {
				t.Errorf("%s%s on %s: %v", test.function, test.args, answer, err)
			}
		}
	}
}

func TestExpectations_MayRepeat(t *testing.T) {
	for _, test := range []struct {
		line   string
		status int
		body   string
		want   bool
	}{
		{`{"method":"GET","path":"/agents","expect":{"status":200}}`, http.StatusOK, `{"error":0}`, true},
		{`{"method":"POST","path":"/agents","expect":{"status":200}}`, http.StatusBadRequest, `{"error":1705}`, true},
		{`{"method":"POST","path":"/agents","expect":{"status":400}}`, http.StatusOK, `{"error":0}`, false},
		{`{"method":"GET","path":"/agents","expect":{"status":401}}`, http.StatusOK, `{"error":0}`, false},
		{`{"method":"GET","path":"/agents","expect":{"status":[200,403]}}`, http.StatusOK, `{"error":0}`, true},
		{`{"method":"GET","path":"/agents","expect":{"status":[200,403]}}`, http.StatusForbidden, `{}`, false},
		{`{"method":"GET","path":"/agents","expect":{"status":200}}`, http.StatusUnauthorized, `{}`, false},
		{`{"method":"GET","path":"/agents","expect":{"status":200}}`, http.StatusInternalServerError, `{"error":1000}`, false},
		{`{"method":"GET","path":"/security/users","expect":{"status":200}}`, http.StatusOK, `{"error":0}`, false},
	} {
		var l expectation
		var body any
		if err := errors.Join(decodeJSON([]byte(test.line), &l), decodeJSON([]byte(test.body), &body)); err != nil {
			t.Fatal(err)
		}
		if got := new(player).mayRepeat(&l, test.status, body); got != test.want {
			t.Errorf("%+v: got %v", test, got)
		}
	}
}

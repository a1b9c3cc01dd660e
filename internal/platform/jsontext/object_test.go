package jsontext

import (
	"encoding/json"
	"testing"
)

func TestObject(t *testing.T) {
	var inner, outer Object
	inner.Add("z", []int{1, 2})
	inner.Add("a", nil)
	outer.Add("x", &inner)
	outer.Add("\"", "é")
	for object, want := range map[*Object]string{
		new(Object): `{}`,
		&outer:      `{"x":{"z":[1,2],"a":null},"\"":"é"}`,
	} {
		if got, err := json.Marshal(object); err != nil || string(got) != want {
			t.Errorf("got %s, %v; want %s", got, err, want)
		}
	}
	outer.Add("bad", make(chan int))
	if _, err := json.Marshal(&outer); err == nil {
		t.Error("a value that is no JSON is accepted")
	}
}

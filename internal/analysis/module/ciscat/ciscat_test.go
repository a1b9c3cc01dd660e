package ciscat

import (
	"strings"
	"testing"

	"testudo/internal/analysis/module"
	"testudo/internal/testkit/moduletest"
)

func TestDecode(t *testing.T) {
	const empty = "ciscat save NULL|NULL|NULL|NULL|NULL|NULL|NULL|NULL|NULL|NULL"
	newDecoder := func(env module.Env) module.Decoder { return New(env) }
	moduletest.Run(t, "e:[001] (web) any->wodle_cis-cat:", newDecoder, []moduletest.Case{{
		Name: "summary",
		Text: `{"type":"scan_info","scan_id":3,"cis":{"timestamp":"T","benchmark":"B|C","profile":"P",` +
			`"pass":1,"fail":2,"error":3,"notchecked":4,"unknown":5,"score":"33.5%"}}`,
		Traffic: []string{"query ciscat save 3|T|B¦C|P|1|2|3|4|5|33"},
		Fields: []string{
			"type=scan_info", "scan_id=3", "cis.timestamp=T", "cis.benchmark=B|C", "cis.profile=P", "cis.pass=1",
			"cis.fail=2", "cis.error=3", "cis.notchecked=4", "cis.unknown=5", "cis.score=33.5%",
		},
	}, {
		Name:    "wrong types and another agent's id",
		Text:    `{"type":"scan_info","agent":"002","scan_id":[],"cis":{"timestamp":5,"pass":"1"}}`,
		Traffic: []string{"query " + empty},
		Fields:  []string{"type=scan_info", "agent=002", "cis.timestamp=5", "cis.pass=1"},
	}, {
		Name:   "result of a check",
		Text:   `{"type":"scan_result","cis":{"result":"fail","list":[1],"none":null}}`,
		Fields: []string{"type=scan_result", "cis.result=fail"},
	}, {
		Name:    "refused",
		Text:    `{"type":"scan_info","cis":{}}`,
		Answers: map[string]string{empty: "err Agent not found"},
		Traffic: []string{"query " + empty}, Ends: true, Err: "Agent not found",
	},
		{Name: "no summary", Text: `{"type":"scan_info"}`, Ends: true, Err: "no object 'cis'"},
		{Name: "score is a number", Text: `{"type":"scan_info","cis":{"score":5}}`, Ends: true, Err: "score"},
		{Name: "no type", Text: `{}`, Ends: true, Err: "no type"},
		{Name: "type is a number", Text: `{"type":5}`, Ends: true, Err: "no type"},
		{Name: "nested too deeply", Text: strings.Repeat(`{"a":`, 13000), Ends: true, Err: "valid JSON"},
		{Name: "other location", Header: "e:[001] (web) any->x:", Text: `{"type":"x"}`, Ends: true, Err: "location"},
	})
}

package service

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/spool"
)

func TestService_NamesWhatItDropsOrCuts(t *testing.T) {
	home := newHome(t)
	writeFile(t, home, "ruleset/decoders/0002-more.xml", `<decoder name="object"><prematch>^{"</prematch><plugin_decoder>JSON_Decoder</plugin_decoder></decoder>
<decoder name="proxy"><prematch>^20070717,</prematch><plugin_decoder>SymantecWS_Decoder</plugin_decoder></decoder>
<decoder name="wall"><type>firewall</type><prematch>^wall </prematch><regex>^wall (\w+)</regex><order>action</order></decoder>`)
	c := newConfig(home)
	var log bytes.Buffer
	c.Log = slog.New(slog.NewTextHandler(&log, nil))
	s, stop := start(t, c)
	many := strings.Repeat(`"f":1,`, event.MaxFields)
	texts := map[string]string{
		"too many fields":           "{" + many + `"last":1}`,
		"JSON too deep":             `{"a":` + strings.Repeat("[", 1000) + strings.Repeat("]", 1000) + "}",
		"invalid JSON":              `{"a":"cut off`,
		"value cut":                 "20070717,73614,60=" + strings.Repeat("x", 2000),
		"zero byte":                 "seen\x00unseen",
		"incomplete firewall event": "wall drop",
	}
	queue := dial(t, "unixgram", home, "queue")
	send := func(message string) {
		if _, err := queue.Write([]byte(message)); err != nil {
			t.Fatal(err)
		}
	}
	want := []string{`sender=/big reason="event too long"`, `sender="agent 003" reason="location too long"`, `sender="agent 004" reason="malformed event"`}
	for reason, text := range texts {
		for range 20 {
			send("1:[001] (a) any->/log:" + text)
		}
		send("2:2001|:db8|:|:1:" + text)
		want = append(want, fmt.Sprintf(`sender="agent 001" reason=%q`, reason), fmt.Sprintf(`sender=2001:db8::1 reason=%q`, reason))
	}
	send("1:/big:" + strings.Repeat("x", spool.MaxDatagram))
	send("1:[003] (c) any->" + strings.Repeat("x", 9000) + ":text")
	send("1:[004] (d) any->no text")
	send("1:/whole:" + strings.Repeat("x", spool.MaxDatagram-len("1:/whole:")) + "\x00")
	send("1:/whole:{" + strings.TrimSuffix(many, ",") + "}\n\x00")
	stop()
	for _, part := range want {
		if n := strings.Count(log.String(), part); n != 1 {
			t.Errorf("%d lines with %s", n, part)
		}
	}
	if lines := strings.Count(log.String(), " reason="); lines != len(want) || s.totals().refused != 1 {
		t.Errorf("%d lines, want %d:\n%s", lines, len(want), &log)
	}
}

package managerapi

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
)

const (
	runLogtest = "wazuh.logtest.run_logtest"
	endLogtest = "wazuh.logtest.end_logtest_session"
	sendEvents = "wazuh.event.send_event_to_analysisd"
)

func TestLogtest(t *testing.T) {
	h := newFixture(t)
	if e := h.failure(h.call(runLogtest, `{}`)); e.Code != errcode.SocketMissing {
		t.Errorf("without the socket: %v", e)
	}
	for _, c := range []struct{ function, args, sent, reply, want string }{
		{
			runLogtest, `{"event": "a line", "log_format": "syslog", "location": "here"}`,
			`"command":"log_processing","parameters":{"event":"a line","location":"here","log_format":"syslog"}}`,
			`{"error":0,"data":{"token":"t","output":{"timestamp":"2024-03-01T00:30:00.120+0100","data":{"__CURSOR":"1"}}}}`,
			`{"error":0,"data":{"token":"t","output":{"timestamp":"2024-02-29T23:30:00.120000Z","data":{"__CURSOR":"1"}}}}`,
		},
		{
			runLogtest, `{"token": "t"}`, `"token":"t"}}`,
			`{"error":2,"message":"Invalid request"}`, "Error 7000 - Error trying to get logtest response: Invalid request",
		},
		{
			runLogtest, `{}`, "",
			`{"error":0,"data":{"output":{"data":{"__callable__":{}}}}}`, "Error 7000 - Error trying to get logtest response: the event has a field name",
		},
		{runLogtest, `{"event": "` + strings.Repeat("a", maxLogtestBytes) + `"}`, "", "", "Error 7000 - Error trying to get logtest response: the request has"},
		{runLogtest, `{}`, "", `nonsense`, "Error 1118"},
		{
			endLogtest, `{"token": "t"}`, `"command":"remove_session","parameters":{"token":"t"}}`,
			`{"error":0,"data":{"codemsg":0}}`, `{"error":0,"data":{"codemsg":0}}`,
		},
		{endLogtest, `{}`, "", "", "Error 7001"},
	} {
		h.serve(layout.LogtestSocket, always(c.reply))
		var got string
		if o := h.call(c.function, c.args); o.Err != nil {
			got = o.Err.Error()
		} else {
			got = strings.ReplaceAll(string(o.Result.(*result.Plain).Body), " ", "")
		}
		if !strings.HasPrefix(got, c.want) {
			t.Errorf("%s %s gives %s, want %s", c.function, c.args, got, c.want)
		}
		if sent := h.requests(layout.LogtestSocket); !strings.HasSuffix(sent[len(sent)-1], c.sent) {
			t.Errorf("%s %s sends %s, want %s", c.function, c.args, sent[len(sent)-1], c.sent)
		}
	}
}

func TestSendEvents(t *testing.T) {
	h := newFixture(t)
	if e := h.failure(h.call(sendEvents, `{"events": ["a"]}`)); e.Code != errcode.QueueUnreachable {
		t.Errorf("without the socket: %v", e)
	}
	conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: filepath.Join(h.dir, layout.EventSocket), Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	longest := strings.Repeat("x", maxEventBytes-len(eventHeader))
	o := h.call(sendEvents, `{"events": ["first", "`+longest+`x", "`+longest+`"]}`)
	if e := h.failure(o); e.Code != errcode.QueueMessage || o.Result.(*result.Affected).Total != 2 {
		t.Errorf("with an event that is too long: %.300s", o.JSON())
	}
	buf := make([]byte, 2*maxEventBytes)
	for _, want := range []string{"first", longest} {
		if n, err := conn.Read(buf); err != nil || string(buf[:n]) != "1:API-Webhook:"+want {
			t.Errorf("received %.40q, %v; want %.40q", buf[:n], err, want)
		}
	}

	// Nobody reads the socket any more, so it fills up and the remaining events fail.
	var log strings.Builder
	h.build(Config{SocketTimeout: 50 * time.Millisecond, Log: slog.New(slog.NewTextHandler(&log, nil))})
	o = h.call(sendEvents, `{"events": ["`+strings.Join(slices.Repeat([]string{longest[:4000]}, 2000), `","`)+`"]}`)
	if e := h.failure(o); e.Code != errcode.SocketIO {
		t.Errorf("with a full socket: %v", e)
	}
	if strings.Count(log.String(), `reason="API event not sent"`) != 1 {
		t.Errorf("log: %s", &log)
	}
}

// fakeSpool notes its calls. Its syncs fail with err.
type fakeSpool struct {
	calls []string
	err   error
}

func (*fakeSpool) Pace(context.Context, []byte) error { return nil }

func (s *fakeSpool) Add(_ context.Context, message []byte) error {
	s.calls = append(s.calls, string(message))
	return nil
}

func (s *fakeSpool) SyncAfter(add func() error) error {
	err := add()
	s.calls = append(s.calls, "sync")
	return errors.Join(err, s.err)
}

func TestSendEvents_AnswersAfterTheSync(t *testing.T) {
	h, spool := newFixture(t), &fakeSpool{}
	h.build(Config{Spool: func() Spool { return spool }})
	o := h.call(sendEvents, `{"events": ["a", "b"]}`)
	if o.Result.(*result.Affected).Total != 2 || !slices.Equal(spool.calls, []string{eventHeader + "a", eventHeader + "b", "sync"}) {
		t.Errorf("got %s after %q", o.JSON(), spool.calls)
	}
	spool.err = errors.New("input/output error")
	if o := h.call(sendEvents, `{"events": ["a"]}`); o.Result != nil || h.failure(o).Code != errcode.SocketIO {
		t.Errorf("after a failed sync: %s", o.JSON())
	}
}

package descriptors

import (
	"bytes"
	"log/slog"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/platform/status"
)

func TestBudget_SharesLeaveTheReserve(t *testing.T) {
	for _, limit := range []int{256, 1024, 4096, 65536, 524288} {
		b := New(limit, nil, nil)
		for i, size := range []Size{Large, Large, Large, Medium, Medium, Medium, Medium, Medium, Medium, Small, Small, Small, Small} {
			if first := b.Claim(strconv.Itoa(i), size, 1024); first != b.Claim(strconv.Itoa(i), size, 1024) {
				t.Error("a second claim got a second share")
			}
		}
		total := 0
		for _, s := range b.Status() {
			total += s.Limit
		}
		if agents := b.Agents().Limit(); total > limit-minReserve || agents < limit/5 || limit >= 65536 && agents < limit*3/4 {
			t.Errorf("limit %d: the shares have %d, the agents %d", limit, total, agents)
		}
	}
}

func TestShare_RefusalIsCountedLoggedAndRaised(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		board := status.NewBoard()
		b := New(1024, board, slog.New(slog.NewTextHandler(&log, nil)))
		go func() { _ = b.Run(t.Context()) }()
		b.Claim("modest", Medium, 8).Refused("192.0.2.1")
		if len(board.All()) > 0 || log.Len() > 0 {
			t.Fatalf("a server's own limit was blamed on descriptors: %v %s", board.All(), &log)
		}
		for range 100 {
			b.Claim("API", Medium, 4096).Refused("192.0.2.1")
		}
		b.Agents().Refused("192.0.2.2")
		if all := board.All(); len(all) != 1 || !strings.Contains(all[0].Detail, "API (at most 27), agents (at most 829)") {
			t.Errorf("conditions: %v", all)
		}
		if got := b.Status()["API"].Refused; got != 100 || strings.Count(log.String(), "\n") != 2 || !strings.Contains(log.String(), "192.0.2.2") {
			t.Errorf("%d refusals. Log: %s", got, &log)
		}
		time.Sleep(quietTime + 2*time.Minute)
		if all := board.All(); len(all) > 0 {
			t.Errorf("conditions after a quiet time: %v", all)
		}
	})
}

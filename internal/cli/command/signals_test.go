package command

import (
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func TestIgnoreRepeats(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		arrived, start := make(chan os.Signal, 2), time.Now()
		arrived <- syscall.SIGTERM
		arrived <- syscall.SIGTERM
		ignoreRepeats(arrived, nil)
		if len(arrived) != 0 || time.Since(start) != repeatTime {
			t.Errorf("returned after %v with %d signals left", time.Since(start), len(arrived))
		}
	})
}

func TestSignalText(t *testing.T) {
	for signal, want := range map[syscall.Signal]string{
		syscall.SIGTERM: "SIGNAL [(15)-(SIGTERM)] received. Exit...",
		syscall.SIGINT:  "SIGINT received. Bye!",
	} {
		if got := SignalText(signal); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

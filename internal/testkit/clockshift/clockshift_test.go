package clockshift

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	"testudo/internal/testkit/check"
)

// TestMain lets the child print its Unix time and the seconds since its start, for each line of input.
func TestMain(m *testing.M) {
	if os.Getenv(Variable) == "" {
		os.Exit(m.Run())
	}
	if err := Follow(); err != nil {
		panic(err)
	}
	began := time.Now()
	for in := bufio.NewScanner(os.Stdin); in.Scan(); {
		fmt.Println(time.Now().Unix(), int64(time.Since(began).Seconds()))
	}
}

func TestClock_ReachesARunningChild(t *testing.T) {
	const day = 24 * time.Hour
	clock := New(t)
	program, err := os.Executable()
	check.Must(t, err)
	child := exec.CommandContext(t.Context(), program)
	child.Env = append(os.Environ(), Variable+"="+clock.Path)
	questions, err := child.StdinPipe()
	check.Must(t, err)
	answers, err := child.StdoutPipe()
	check.Must(t, err)
	check.Must(t, child.Start())

	want := func(wallOffset, passed time.Duration) {
		t.Helper()
		_, err := fmt.Fprintln(questions)
		check.Must(t, err)
		var now, seconds int64
		_, err = fmt.Fscanln(answers, &now, &seconds)
		check.Must(t, err)
		if got := time.Until(time.Unix(now, 0)).Round(day); got != wallOffset || clock.Offset() != wallOffset {
			t.Errorf("the wall clock is ahead by %v, not by %v", got, wallOffset)
		}
		if got := (time.Duration(seconds) * time.Second).Round(day); got != passed {
			t.Errorf("%v have passed, not %v", got, passed)
		}
	}
	want(0, 0)
	clock.Step(-2 * day)
	want(-2*day, 0)
	clock.Pass(5 * day)
	want(3*day, 5*day)
	check.Must(t, questions.Close())
	check.Must(t, child.Wait())
}

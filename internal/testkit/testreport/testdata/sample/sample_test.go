// Package sample is the input of the tests of testreport. Its tests skip and fail on purpose.
package sample

import (
	"os"
	"strings"
	"testing"

	"testudo/internal/testkit/long"
)

func TestLong(t *testing.T) { long.Only(t, "a sample") }

func TestLongName(t *testing.T) { t.Skip("for another reason") }

func TestParts(t *testing.T) {
	t.Run("short", func(t *testing.T) { t.Log("routine") })
	t.Run("long (a|b)", func(t *testing.T) { long.Only(t, "a sample") })
}

func TestEnd(t *testing.T) {
	t.Log("the cause")
	switch os.Getenv("SAMPLE") {
	case "fail":
		t.Fail()
	case "log":
		t.Cleanup(func() { t.Log(strings.Repeat("a node's log\n", 20)) })
		t.Fatal("the wait ran out:\nits second line")
	case "panic":
		panic("the end")
	case "exit":
		os.Exit(1)
	}
}

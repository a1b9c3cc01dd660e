// Package sample is the input of the tests of testreport. Its tests skip and fail on purpose.
package sample

import (
	"os"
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
	case "exit":
		os.Exit(1)
	}
}

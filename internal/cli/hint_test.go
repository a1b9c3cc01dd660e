package cli

import (
	"go/scanner"
	"go/token"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"testudo/internal/cli/command"
	"testudo/internal/testkit/check"
)

// Every testudo command that a message suggests must be valid. It must also be in
// single quotes, so that hint.go can add the program path and --home.
func TestMessagesNameRealCommands(t *testing.T) {
	mention := regexp.MustCompile(`('|[^ ] |  |[("])testudo ([a-z](?: ?[^ '"\n])*)`)
	formatVerb := regexp.MustCompile(`%(\[\d\])?[sdv]`)
	samples := strings.NewReplacer(
		"--since %s", "--since 2d", "--until %s", "--until 1d",
		"coverage revoke %s", "coverage revoke scripts", "{group}", "web", "{system}", "debian",
	)
	verbs, count := model(), 0
	parsed := map[string]error{} // by command, because each parse builds a parser
	eachString(t, func(file, text string) {
		if file == "../cli/completion.go" || file == "../analysis/respond/firewall/nft.go" || file == "../installation/config/reference.go" || strings.HasPrefix(text, "<!--") {
			return // skip text for generated files and other programs
		}
		for _, m := range mention.FindAllStringSubmatch(text, -1) {
			count++
			line := samples.Replace(m[2])
			words := strings.Fields(formatVerb.ReplaceAllString(line, "2000"))
			verb, _ := command.FindVerb(verbs, words)
			if _, ok := parsed[line]; !ok {
				e := &command.Env{Out: io.Discard, Err: io.Discard, Args: append([]string{"testudo"}, words...)}
				_, parsed[line] = parse(e, grammarFor(words))
			}
			switch err := parsed[line]; {
			case err != nil:
				t.Errorf("%s: testudo %s: %v", file, m[2], err)
			case verb.Hidden || verb.Parent.Hidden:
				t.Errorf("%s: testudo %s isn't in the help", file, m[2])
			case m[1] == "'" && strings.Contains(m[2], "--home %"):
				t.Errorf("%s: testudo %s: leave --home out; hint.go adds and quotes it", file, m[2])
			case m[1] != "'" && m[1] != "  " && command.FindFlag(verb, "--home") != nil:
				t.Errorf("%s: testudo %s: put it in single quotes, so that hint.go adds --home", file, m[2])
			}
		}
	})
	if count < 50 {
		t.Errorf("found only %d commands", count)
	}
}

// eachString calls f for each string literal in non-test code that contains "testudo ".
func eachString(t *testing.T, f func(file, text string)) {
	for _, file := range productFiles(t) {
		source, err := os.ReadFile(file)
		check.Must(t, err)
		var s scanner.Scanner
		s.Init(token.NewFileSet().AddFile(file, -1, len(source)), source, nil, 0)
		for _, kind, literal := s.Scan(); kind != token.EOF; _, kind, literal = s.Scan() {
			if text, err := strconv.Unquote(literal); err == nil && strings.Contains(text, "testudo ") {
				f(file, text)
			}
		}
	}
}

// productFiles lists the product's Go files below internal. It leaves the directories to another
// process, or else a change to any test in them would make Go repeat all tests of this package.
func productFiles(t *testing.T) []string {
	list, err := exec.Command("find", "..", "-name", "*.go", "!", "-name", "*_test.go", "!", "-path", "../testkit/*").Output()
	check.Must(t, err)
	return strings.Fields(string(list))
}

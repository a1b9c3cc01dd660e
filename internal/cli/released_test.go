package cli_test

import (
	"crypto/tls"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"testudo/internal/testkit/check"
)

// fixedPorts implements "fixedports", which reserves the ports 32100 to 32199 until the script
// ends. A stored cluster can't take free ports, because its ledger has the members' addresses.
// The range lies between those of package tcpport and of outgoing connections. Its first port
// is the lock, also against other runs of the tests.
func fixedPorts(ts *testscript.TestScript, _ bool, _ []string) {
	check.Within(testOf(ts), 3*waitTimeout, func() string {
		lock, err := net.Listen("tcp", "127.0.0.1:32100")
		if err != nil {
			return err.Error()
		}
		testOf(ts).Cleanup(func() { lock.Close() })
		return ""
	})
}

// bearer implements "bearer FILE URL STATUS [BODY]", which repeats a request with the token in FILE
// until it gets the status. It posts the file BODY, if given. It doesn't verify the server's
// certificate, which may have expired.
func bearer(ts *testscript.TestScript, _ bool, args []string) {
	method, body := http.MethodGet, ""
	if len(args) > 3 {
		method, body = http.MethodPost, ts.ReadFile(args[3])
	}
	client := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	defer client.CloseIdleConnections()
	waitUntil(ts, args[0]+" gets status "+args[2], func() bool {
		request, err := http.NewRequest(method, args[1], strings.NewReader(body))
		ts.Check(err)
		request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(ts.ReadFile(args[0])))
		answer, err := client.Do(request)
		if err != nil {
			return false
		}
		defer answer.Body.Close()
		return strconv.Itoa(answer.StatusCode) == args[2]
	})
}

// hasPassed implements the condition [since:TIME], with a time in the form of RFC 3339.
func hasPassed(text string) (bool, error) {
	moment, err := time.Parse(time.RFC3339, text)
	return time.Now().After(moment), err
}

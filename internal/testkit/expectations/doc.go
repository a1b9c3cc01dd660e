// Package expectations tests that the HTTP API answers as clients of Wazuh 4.7.5 expect. It
// sends their requests to a cluster of real nodes, and checks each answer against the
// expected one and against the OpenAPI contract. It has only tests.
//
// The lines come from shared/spec/api-expectations.jsonl, or from the file that the
// environment variable TESTUDO_EXPECTATIONS names. The lines of each source file run in
// order on a new apitest.Fixture; most files run only with TESTUDO_LONG=1. With -v, the test
// prints how many lines of each tag pass:
//
//	TESTUDO_LONG=1 go test -v ./internal/testkit/expectations
//	go test ./internal/testkit/expectations -run Expectations/agent_GET -patience 1s
package expectations

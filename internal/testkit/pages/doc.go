// Package pages tests the operators' page without a browser, on a fake and on a real cluster.
//
// The tests import the node and the commands. Next to the page's own tests, they would make
// "go test" compile those packages a second time.
package pages

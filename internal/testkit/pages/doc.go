// Package pages tests the operators' page without a browser, on a fake and on a real
// cluster.
//
// These tests have their own package because they import the node and the commands. Inside
// package page, they would make "go test" compile those packages a second time.
package pages

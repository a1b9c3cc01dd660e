package apitest

import (
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
)

// A node downloads packages for agents with Go's default transport, from a repository that
// a request may name, or from Wazuh's if ossec.conf names none. No test may get that far.
func init() {
	if transport, ok := http.DefaultTransport.(*http.Transport); ok {
		transport.Proxy = onlyLoopback
	}
}

// onlyLoopback is an http.Transport.Proxy that refuses requests to other machines.
func onlyLoopback(r *http.Request) (proxy *url.URL, err error) {
	host := r.URL.Hostname()
	if address, _ := netip.ParseAddr(host); !address.IsLoopback() && host != "localhost" {
		err = fmt.Errorf("a test must not contact %s", host)
	}
	return nil, err
}

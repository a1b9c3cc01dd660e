// Package weburl checks the URLs of downloads. It is apart from package download so that reading
// settings doesn't link net/http.
package weburl

import (
	"errors"
	"net/url"
)

// ErrInvalid is the error for a URL that can't be downloaded.
var ErrInvalid = errors.New("the URL must be a valid one that begins with https:// or http://")

// Server returns the scheme and host of a URL, or "" if it can't be downloaded.
func Server(address string) string {
	u, err := url.Parse(address)
	if err != nil || u.Hostname() == "" || u.Scheme != "https" && u.Scheme != "http" {
		return ""
	}
	return u.Scheme + "://" + u.Host
}

package mocks3

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/http"
	"strings"
	"time"
)

// authorise checks a request's signature, version 4, and its keys' policy. subject is the object's
// key, or the prefix of a listing.
func (s *Server) authorise(r *http.Request, subject string) (refused answer, ok bool) {
	var credential, headers, signature string
	_, err := fmt.Sscanf(strings.ReplaceAll(r.Header.Get("Authorization"), ",", " "),
		"AWS4-HMAC-SHA256 Credential=%s SignedHeaders=%s Signature=%s", &credential, &headers, &signature)
	if err != nil {
		return refusal(http.StatusForbidden, "AccessDenied"), false
	}
	id, scope, _ := strings.Cut(credential, "/")
	g, isKnown := s.grants[id]
	region := cmp.Or(s.faults.Region, "us-east-1")
	signedAt, _ := time.Parse("20060102T150405Z", r.Header.Get("X-Amz-Date")) // the zero time is refused
	adds := r.Method == http.MethodPut || r.Method == http.MethodPost
	switch {
	case !strings.HasSuffix(scope, "/"+region+"/s3/aws4_request"):
		wrongRegion := struct{ Code, Region string }{"AuthorizationHeaderMalformed", region}
		return document(http.StatusBadRequest, "Error", wrongRegion), false
	case !isKnown:
		return refusal(http.StatusForbidden, "InvalidAccessKeyId"), false
	case s.now().Sub(signedAt).Abs() > 15*time.Minute:
		return refusal(http.StatusForbidden, "RequestTimeTooSkewed"), false
	case signature != sign(r, g.secret, scope, headers):
		return refusal(http.StatusForbidden, "SignatureDoesNotMatch"), false
	case r.Header.Get("X-Amz-Security-Token") != g.Token:
		return refusal(http.StatusBadRequest, "ExpiredToken"), false
	case !strings.HasPrefix(subject, g.Prefix), g.AddOnly && !adds:
		return refusal(http.StatusForbidden, "AccessDenied"), false
	}
	return answer{}, true
}

func sign(r *http.Request, secret, scope, headers string) string {
	canonical := sha256.New()
	query := strings.ReplaceAll(r.URL.Query().Encode(), "+", "%20")
	fmt.Fprintf(canonical, "%s\n%s\n%s\n", r.Method, r.URL.EscapedPath(), query)
	for name := range strings.SplitSeq(headers, ";") {
		value := r.Header.Get(name)
		if name == "host" {
			value = r.Host
		}
		fmt.Fprintf(canonical, "%s:%s\n", name, value)
	}
	fmt.Fprintf(canonical, "\n%s\n%s", headers, r.Header.Get("X-Amz-Content-Sha256"))
	text := fmt.Sprintf("AWS4-HMAC-SHA256\n%s\n%s\n%x", r.Header.Get("X-Amz-Date"), scope, canonical.Sum(nil))

	key := []byte("AWS4" + secret)
	for _, step := range append(strings.Split(scope, "/"), text) {
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(step))
		key = mac.Sum(nil)
	}
	return hex.EncodeToString(key)
}

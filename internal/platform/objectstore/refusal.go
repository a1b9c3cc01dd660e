package objectstore

import (
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"testudo/internal/platform/objectstore/storeconfig"
)

// maxClockOffset is the age at which S3 refuses a signature.
const maxClockOffset = 15 * time.Minute

const (
	// maxReason is the number of characters shown of a store's message. AWS names the missing right
	// after the caller's ARN, and the policy at fault after the resource's.
	maxReason = 600
	// minSecretBytes is the length below which a key is likely to be an ordinary word too.
	minSecretBytes = 4
)

const notS3 = "the endpoint doesn't answer like an S3 server"

// refusal is an error response of an S3 server.
type refusal struct {
	status         int
	code           string
	message        string        // the store's own reason, without keys and signatures
	region         string        // the bucket's, if the request was signed for another one
	clockOffset    time.Duration // how far this machine is ahead of the server; 0 if unknown
	wasConditional bool
	wouldReplace   bool // the write was denied only because the object exists
}

func (r *refusal) Error() string {
	text := strings.TrimSpace(fmt.Sprintf("HTTP %d %s", r.status, r.code))
	if r.message != "" {
		text += fmt.Sprintf(": %.*q", maxReason, r.message)
	}
	return text
}

func (c *client) parseRefusal(response *http.Response, body []byte) *refusal {
	var document struct{ Code, Message, Details, Region string }
	_ = xml.Unmarshal(body, &document) // a proxy's page has none of the fields
	sent := response.Request.Header
	r := &refusal{status: response.StatusCode, wasConditional: sent.Get("If-None-Match") != ""}

	// Google ignores If-None-Match, and demands the right to delete from a write that would replace.
	isWrite := response.Request.Method == http.MethodPut || response.Request.Method == http.MethodPost
	lacks := func(right string) bool { return strings.Contains(document.Message+document.Details, right) }
	lacksOnlyDelete := lacks("storage.objects.delete") && !lacks("storage.objects.create")
	r.wouldReplace = isWrite && r.status == http.StatusForbidden && lacksOnlyDelete

	if isWord(document.Code) {
		r.code = document.Code
	}
	r.message = withoutSecrets(strings.TrimSpace(document.Message+" "+document.Details), sent, c.keys.secret())

	region := cmp.Or(response.Header.Get("X-Amz-Bucket-Region"), document.Region)
	// Some servers name their region in every answer, and accept any.
	isAboutRegion := r.status/100 == 3 || r.status == http.StatusBadRequest
	wasSignedForIt := strings.Contains(sent.Get("Authorization"), "/"+region+"/s3/")
	if isAboutRegion && storeconfig.CheckRegion(region) == nil && !wasSignedForIt {
		r.region = region
	}
	if date, err := http.ParseTime(response.Header.Get("Date")); err == nil {
		r.clockOffset = time.Since(date).Round(time.Minute)
	}
	return r
}

// withoutSecrets masks the keys and the signature of a request in a store's message. Some stores
// repeat the request there.
func withoutSecrets(message string, sent http.Header, secretKey string) string {
	_, scope, _ := strings.Cut(sent.Get("Authorization"), "Credential=")
	keyID, _, _ := strings.Cut(scope, "/")
	_, signature, _ := strings.Cut(scope, "Signature=")
	for _, secret := range []string{sent.Get("X-Amz-Security-Token"), secretKey, signature, keyID} {
		if len(secret) >= minSecretBytes {
			message = strings.NewReplacer(secret, "***", url.QueryEscape(secret), "***").Replace(message)
		}
	}
	return message
}

// isWord reports whether a text is safe to show without quotes.
func isWord(text string) bool {
	return len(text) <= 64 && !strings.ContainsFunc(text, isBlankOrExotic)
}

// explain classifies the refusal: by S3's code, or else by the status.
func (r *refusal) explain() *Error {
	because := func(cause Cause, text string) *Error { return failure(cause, "%s (%w)", text, r) }
	switch r.code {
	case "NoSuchKey":
		return &Error{Cause: Failed, err: ErrNotFound}
	case "PreconditionFailed":
		return &Error{Cause: Failed, err: ErrExists}
	case "NoSuchBucket", "InvalidBucketName":
		return because(NoBucket, "the bucket doesn't exist")
	case "InvalidAccessKeyId":
		return because(WrongKeys, "the store doesn't know the access key")
	case "SignatureDoesNotMatch":
		return because(WrongKeys, "the secret key is wrong")
	case "InvalidToken", "InvalidTokenId", "InvalidSecurity":
		return because(WrongKeys, "the store doesn't accept the session token")
	case "ExpiredToken", "TokenRefreshRequired":
		return because(ExpiredToken, "the session token has expired")
	case "RequestTimeTooSkewed":
		return because(WrongClock, r.describeClock())
	case "InvalidObjectState":
		return because(Archived, "the object is in an archive's storage class")
	case "RequestTimeout", "InternalError", "ConditionalRequestConflict", "OperationAborted", "BadDigest":
		return because(Unreachable, "the store couldn't complete the request")
	}
	switch {
	case r.status == http.StatusPreconditionFailed, r.wouldReplace:
		return &Error{Cause: Failed, err: ErrExists}
	case r.isAboutKMS():
		return because(Denied, "the store can't use the bucket's KMS key").withRemedy(kmsRemedy)
	case r.code == "PathStyleDomainForbidden", r.code == "SecondLevelDomainForbidden", r.code == "VirtualHostDomainRequired":
		return because(Failed, "the store wants the bucket in the host's name").withRemedy(addressingRemedy)
	case r.region != "":
		return because(WrongRegion, "the bucket is in the region "+r.region)
	case r.status/100 == 3:
		return because(WrongRegion, "the store redirects to another endpoint")
	case r.status == http.StatusInsufficientStorage, strings.Contains(r.code, "Quota"):
		return because(Full, "the store is full, or the quota is used up")
	case r.status == http.StatusTooManyRequests, strings.HasPrefix(r.code, "SlowDown"):
		return because(Throttled, "the store asks for fewer requests")
	case r.status == http.StatusForbidden && r.clockOffset.Abs() >= maxClockOffset:
		return because(WrongClock, r.describeClock())
	case r.status == http.StatusForbidden:
		return because(Denied, "the store denies access")
	case r.status == http.StatusUnauthorized:
		return because(WrongKeys, "the store doesn't accept the keys")
	case r.status >= http.StatusInternalServerError && r.status != http.StatusNotImplemented:
		return because(Unreachable, "the store is out of service")
	case r.status == http.StatusRequestEntityTooLarge:
		return because(Failed, "the store, or a proxy before it, must accept requests of 64 MiB")
	case r.code == "":
		return because(Failed, notS3)
	}
	return because(Failed, "the store refuses the request")
}

// isAboutKMS reports whether the store can't use the key with which it encrypts the bucket.
func (r *refusal) isAboutKMS() bool {
	message := strings.ToLower(r.message)
	namesKMS := strings.Contains(message, "kms:") || strings.Contains(message, "kms key")
	hasKMSCode := strings.HasPrefix(r.code, "KMS.") && !strings.Contains(r.code, "Throttling")
	return hasKMSCode || r.status == http.StatusForbidden && namesKMS
}

func (r *refusal) describeClock() string {
	minutes := int(r.clockOffset.Abs().Minutes())
	switch {
	case r.clockOffset > 0:
		return fmt.Sprintf("this machine's clock is %d minutes ahead of the store's", minutes)
	case r.clockOffset < 0:
		return fmt.Sprintf("this machine's clock is %d minutes behind the store's", minutes)
	}
	return "this machine's clock differs from the store's"
}

// IsRefusal reports whether err is the answer of an S3 server.
func IsRefusal(err error) bool { return statusOf(err) != 0 }

// statusOf returns the HTTP status of a refusal, and 0 for any other error.
func statusOf(err error) int {
	if r, ok := errors.AsType[*refusal](err); ok {
		return r.status
	}
	return 0
}

// isTransient reports whether a quick retry may succeed. After a timeout, the caller has waited
// long enough.
func isTransient(err error) bool {
	netErr, ok := errors.AsType[net.Error](err)
	isTimeout := ok && netErr.Timeout()
	if isTimeout || errors.Is(err, errStalled) {
		return false
	}
	return CauseOf(err) == Unreachable || CauseOf(err) == Throttled
}

func isWebPage(response *http.Response) bool {
	return response.ContentLength != 0 && strings.HasPrefix(response.Header.Get("Content-Type"), "text/html")
}

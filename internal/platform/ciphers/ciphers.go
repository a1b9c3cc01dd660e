// Package ciphers translates OpenSSL cipher lists into Go's TLS cipher suites.
package ciphers

import (
	"crypto/ecdsa"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"slices"
	"strings"
)

// suite is a cipher suite of TLS 1.2 or older, with the name and the keywords that
// select it in an OpenSSL cipher list.
type suite struct {
	id    uint16
	name  string
	words string // OpenSSL keywords that select the suite, each surrounded by spaces
}

// suites lists all cipher suites that Go implements, strongest first. OpenSSL keywords
// that select none of them are listed in emptyWords.
var suites = [...]suite{ // read-only
	{tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, "ECDHE-ECDSA-AES256-GCM-SHA384", ecdhe + ecdsaWords + gcm256},
	{tls.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384, "ECDHE-RSA-AES256-GCM-SHA384", ecdhe + rsaWords + gcm256},
	{tls.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256, "ECDHE-ECDSA-CHACHA20-POLY1305", ecdhe + ecdsaWords + chacha},
	{tls.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256, "ECDHE-RSA-CHACHA20-POLY1305", ecdhe + rsaWords + chacha},
	{tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, "ECDHE-ECDSA-AES128-GCM-SHA256", ecdhe + ecdsaWords + gcm128},
	{tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, "ECDHE-RSA-AES128-GCM-SHA256", ecdhe + rsaWords + gcm128},
	{tls.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256, "ECDHE-ECDSA-AES128-SHA256", ecdhe + ecdsaWords + cbc128 + sha256},
	{tls.TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256, "ECDHE-RSA-AES128-SHA256", ecdhe + rsaWords + cbc128 + sha256},
	{tls.TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA, "ECDHE-ECDSA-AES256-SHA", ecdhe + ecdsaWords + cbc256 + tls10},
	{tls.TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA, "ECDHE-RSA-AES256-SHA", ecdhe + rsaWords + cbc256 + tls10},
	{tls.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA, "ECDHE-ECDSA-AES128-SHA", ecdhe + ecdsaWords + cbc128 + tls10},
	{tls.TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA, "ECDHE-RSA-AES128-SHA", ecdhe + rsaWords + cbc128 + tls10},
	{tls.TLS_RSA_WITH_AES_256_GCM_SHA384, "AES256-GCM-SHA384", krsa + rsaWords + gcm256},
	{tls.TLS_RSA_WITH_AES_128_GCM_SHA256, "AES128-GCM-SHA256", krsa + rsaWords + gcm128},
	{tls.TLS_RSA_WITH_AES_128_CBC_SHA256, "AES128-SHA256", krsa + rsaWords + cbc128 + sha256},
	{tls.TLS_RSA_WITH_AES_256_CBC_SHA, "AES256-SHA", krsa + rsaWords + cbc256 + ssl3},
	{tls.TLS_RSA_WITH_AES_128_CBC_SHA, "AES128-SHA", krsa + rsaWords + cbc128 + ssl3},
	{tls.TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA, "ECDHE-RSA-DES-CBC3-SHA", ecdhe + rsaWords + tripleDES + tls10},
	{tls.TLS_RSA_WITH_3DES_EDE_CBC_SHA, "DES-CBC3-SHA", krsa + rsaWords + tripleDES + ssl3},
	{tls.TLS_ECDHE_ECDSA_WITH_RC4_128_SHA, "ECDHE-ECDSA-RC4-SHA", ecdhe + ecdsaWords + rc4 + tls10},
	{tls.TLS_ECDHE_RSA_WITH_RC4_128_SHA, "ECDHE-RSA-RC4-SHA", ecdhe + rsaWords + rc4 + tls10},
	{tls.TLS_RSA_WITH_RC4_128_SHA, "RC4-SHA", krsa + rsaWords + rc4 + ssl3},
}

// OpenSSL keywords, grouped by the property of a suite that they describe.
const (
	ecdhe = " ECDHE EECDH kECDHE kEECDH ECDH "
	krsa  = " kRSA RSA "

	ecdsaWords = " aECDSA ECDSA "
	rsaWords   = " aRSA "

	gcm256    = " ALL DEFAULT HIGH FIPS TLSv1.2 AES AES256 AESGCM "
	gcm128    = " ALL DEFAULT HIGH FIPS TLSv1.2 AES AES128 AESGCM "
	chacha    = " ALL DEFAULT HIGH TLSv1.2 CHACHA20 "
	cbc256    = " ALL DEFAULT HIGH FIPS AES AES256 CBC "
	cbc128    = " ALL DEFAULT HIGH FIPS AES AES128 CBC "
	tripleDES = " ALL MEDIUM 3DES CBC "
	rc4       = " ALL MEDIUM RC4 "

	sha256 = " TLSv1.2 SHA256 "
	tls10  = " TLSv1 TLSv1.0 SHA SHA1 "
	ssl3   = " SSLv3 SHA SHA1 "
)

// emptyWords are valid OpenSSL keywords that select no suite that Go implements.
const emptyWords = " LOW EXP EXPORT EXPORT40 EXPORT56 eNULL NULL aNULL COMPLEMENTOFALL DHE EDH kDHE kEDH DH kDH kDHr kDHd ADH AECDH aDH" +
	" aDSS DSS kECDHr kECDHe aECDH AESCCM AESCCM8 CCM ARIA ARIA128 ARIA256 ARIAGCM CAMELLIA CAMELLIA128 CAMELLIA256 DES RC2 IDEA SEED" +
	" MD5 PSK kPSK aPSK kECDHEPSK kDHEPSK kRSAPSK SRP kSRP aSRP GOST kGOST aGOST aGOST01 aGOST12 GOST94 GOST89MAC GOST2012" +
	" COMPLEMENTOFDEFAULT SHA384 "

// SuiteB returns the cipher suites and curves for a cipher list that begins with the
// name of a Suite B mode (RFC 6460). OpenSSL ignores the rest of such a list. For any
// other list, SuiteB returns nil.
func SuiteB(list string) ([]uint16, []tls.CurveID) {
	const aes128, aes256 = tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384
	switch {
	case strings.HasPrefix(list, "SUITEB128ONLY"):
		return []uint16{aes128}, []tls.CurveID{tls.CurveP256}
	case strings.HasPrefix(list, "SUITEB128C2"):
		return []uint16{aes256}, []tls.CurveID{tls.CurveP256, tls.CurveP384}
	case strings.HasPrefix(list, "SUITEB128"):
		return []uint16{aes128, aes256}, []tls.CurveID{tls.CurveP256, tls.CurveP384}
	case strings.HasPrefix(list, "SUITEB192"):
		return []uint16{aes256}, []tls.CurveID{tls.CurveP384}
	}
	return nil, nil
}

func (s suite) is(word string) bool {
	return s.name == word || tls.CipherSuiteName(s.id) == word || strings.Contains(s.words, " "+word+" ")
}

// Parse parses an OpenSSL cipher list, such as "HIGH:!ADH:@STRENGTH", and returns the
// suites of TLS 1.2 and older that it enables. TLS 1.3 suites are always enabled. Go
// picks the order of preference itself, so entries that only change the order have no
// effect. Like OpenSSL, Parse skips entries that it doesn't recognise; it returns
// them as the second result.
func Parse(list string) (ids []uint16, unknown []string) {
	if ids, _ := SuiteB(list); ids != nil {
		return ids, nil
	}
	var on, killed [len(suites)]bool
	list = strings.ReplaceAll(list, "@", ":@") // '@' also starts a new entry, as in DEFAULT@SECLEVEL=2
	for _, rule := range strings.FieldsFunc(list, func(r rune) bool { return r == ':' || r == ',' || r == ' ' || r == ';' }) {
		if strings.HasPrefix(rule, "@") {
			if rule != "@STRENGTH" && !strings.HasPrefix(rule, "@SECLEVEL=") {
				unknown = append(unknown, rule)
			}
			continue
		}
		action, words := rule[0], rule
		if strings.IndexByte("!-+", action) >= 0 {
			words = rule[1:]
		}
		chosen, known := choose(words)
		if !known {
			unknown = append(unknown, rule)
			continue
		}
		for i, is := range chosen {
			switch {
			case !is || action == '+':
			case action == '!':
				on[i], killed[i] = false, true
			case action == '-':
				on[i] = false
			default:
				on[i] = !killed[i]
			}
		}
	}
	for i, is := range on {
		if is {
			ids = append(ids, suites[i].id)
		}
	}
	return ids, unknown
}

// choose marks the suites that match all of the keywords, which are joined by '+'.
// known is false if a keyword isn't recognised.
func choose(words string) (chosen [len(suites)]bool, known bool) {
	for i := range chosen {
		chosen[i] = true
	}
	for word := range strings.SplitSeq(words, "+") {
		if word == "" {
			return chosen, false
		}
		found := strings.Contains(emptyWords, " "+word+" ")
		for i, s := range suites {
			if s.is(word) {
				found = true
			} else {
				chosen[i] = false
			}
		}
		if !found {
			return chosen, false
		}
	}
	return chosen, true
}

// Usable reports whether any of the suites works with the certificate's key type.
func Usable(leaf *x509.Certificate, ids []uint16) bool {
	word := "aRSA"
	switch leaf.PublicKey.(type) {
	case *rsa.PublicKey:
	case *ecdsa.PublicKey:
		word = "aECDSA"
	default: // Ed25519 keys use the ECDSA suites
		word = "aECDSA"
	}
	return slices.ContainsFunc(suites[:], func(s suite) bool { return s.is(word) && slices.Contains(ids, s.id) })
}

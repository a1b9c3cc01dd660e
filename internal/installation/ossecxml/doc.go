// Package ossecxml parses the XML dialect of ossec.conf and similar files. The dialect
// allows several root elements, stray '<' and '&' in text, and any content in comments.
// Each element records its line, for error messages.
//
// Wazuh repairs the text and then passes it to a strict XML parser
// (docs/reference/settings.md#cluster). That gives these rules:
//
//   - "<!--" starts a comment. Any other '<' starts a tag only if an optional '/', a
//     word character and at least one more character follow it, and then a '>' on the
//     same line. Everything else is text: an XML declaration, a DOCTYPE, "a < b", and
//     even a start tag that spans two lines.
//   - '&' is text unless it begins one of the entities amp, apos, quot, backslash, lt
//     and gt. The first four are decoded; "&lt;" and "&gt;" stay as written.
//   - Start and end tags must agree in case. Element.Name is in lower case.
//   - Text outside the root elements is ignored; ParseConf reports it.
//
// Unlike Wazuh, this parser allows any run of dashes in a comment.
package ossecxml

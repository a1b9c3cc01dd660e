<!-- OpenVPN, also that of pfSense and OPNsense. -->
<decoder name="openvpn" status="fallback">
  <program_name>^openvpn|^ovpn-</program_name>
</decoder>

<decoder name="openvpn-login">
  <parent>openvpn</parent>
  <prematch type="pcre2">^\S+ MULTI_sva: pool returned </prematch>
  <regex type="pcre2">^([^/]+)/(?:(?:udp|tcp)[\w-]*:)?\[?(\d+(?:\.\d+){3}|[\da-f.:]+)</regex>
  <order>dstuser, srcip</order>
</decoder>

<decoder name="openvpn-user">
  <parent>openvpn</parent>
  <prematch>^user '</prematch>
  <regex type="pcre2">^user '(.*)' </regex>
  <order>dstuser</order>
</decoder>

<decoder name="openvpn-peer">
  <parent>openvpn</parent>
  <regex type="pcre2">^(?:(?:udp|tcp)[\w-]*:)?\[?(\d+(?:\.\d+){3}|[\da-f]*:[\da-f.:]+)\]?(?::\d+)? </regex>
  <order>srcip</order>
</decoder>

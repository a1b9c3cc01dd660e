<!-- MikroTik RouterOS. In the format "default" a line begins with its topics. -->
<decoder name="mikrotik" status="fallback">
  <prematch type="pcre2">^[a-z\d-]+,(?:[a-z\d-]+,){0,3}(?:info|warning|error|critical|debug|account) </prematch>
</decoder>

<!-- The format "syslog" has neither topics nor a program, so only these messages
     can be recognised. A packet's chain may pass for the program. -->
<decoder name="mikrotik" status="fallback">
  <prematch type="pcre2">^(?:(?:login failure for user .*|user \S+ logged in )from \S+ via [a-z-]+$|(?:\S+ ){1,4}?in:\S.*? out:.*, proto |[\w -]+ (?:added|changed|removed|moved) by \S+:\S+@|\x3c[\da-f.:]+>: user .* authentication failed|\S+ logged in, [\d.]+ from \S+$)</prematch>
</decoder>

<decoder name="mikrotik" status="fallback">
  <program_name />
  <prematch type="pcre2">^(?:\S+ ){0,3}?in:\S.*? out:.*, proto </prematch>
</decoder>

<!-- The format "cef". -->
<decoder name="mikrotik" status="fallback">
  <program_name>^CEF$</program_name>
  <prematch type="pcre2">^\d\|MikroTik\|</prematch>
</decoder>

<decoder name="mikrotik" status="fallback">
  <prematch type="pcre2">^CEF:\d\|MikroTik\|</prematch>
</decoder>

<decoder name="mikrotik-fields">
  <parent>mikrotik</parent>
  <plugin_decoder>CEF_Decoder</plugin_decoder>
</decoder>

<decoder name="mikrotik-fields">
  <parent>mikrotik</parent>
  <regex type="pcre2">^(?:system,info |(?:CEF:)?\d\|MikroTik\|(?:[^|]*\|){3}system,info\|.*? msg=)?([\w -]+) (added|changed|removed|moved) by (?:[^\s@]+:)?([^\s@]+)</regex>
  <order>object, action, srcuser</order>
</decoder>

<!-- A packet's log doesn't say what happened to it. The rule's log prefix becomes the action. -->
<decoder name="mikrotik-fields">
  <parent>mikrotik</parent>
  <regex type="pcre2">^(?:[a-z\d-]+,[a-z\d,-]+ |(?:CEF:)?\d\|MikroTik\|.*? msg=)?(?:(.+?):? )?(\w+): in:(\S.*?) out:.*, proto </regex>
  <order>action, chain, interface</order>
</decoder>

<decoder name="mikrotik-fields">
  <parent>mikrotik</parent>
  <regex type="pcre2">\bin:.* out:.*, proto (\w+)[^>]*, \[?(\d+(?:\.\d+){3}|[\da-f:]+)\]?(?::\d+)?->\[?(\d+(?:\.\d+){3}|[\da-f:]+)</regex>
  <order>protocol, srcip, dstip</order>
</decoder>

<decoder name="mikrotik-fields">
  <parent>mikrotik</parent>
  <regex type="pcre2">\bin:.* out:.*, proto [^>]*[.\]]\d*:(\d+)->\S+:(\d+),</regex>
  <order>srcport, dstport</order>
</decoder>

<decoder name="mikrotik-fields">
  <parent>mikrotik</parent>
  <regex type="pcre2">^(?:[a-z\d-]+,[a-z\d,-]+ |(?:CEF:)?\d\|MikroTik\|.*? msg=)?(?:user )?(\S+) (logged in)(?:, \S+)? from ([\da-fA-F.:]+)(?: via [a-z-]+)?(?: *$| \w+=)</regex>
  <order>dstuser, action, srcip</order>
</decoder>

<!-- A client chooses its user name, so only the last address counts. -->
<decoder name="mikrotik-fields">
  <parent>mikrotik</parent>
  <regex type="pcre2">^(?:[a-z\d-]+,[a-z\d,-]+ )?(login failure) for user (.*) from ([\da-fA-F.:]+) via [a-z-]+ *$</regex>
  <order>action, dstuser, srcip</order>
</decoder>

<decoder name="mikrotik-fields">
  <parent>mikrotik</parent>
  <regex type="pcre2">^(?:CEF:)?\d\|MikroTik\|.*? msg=(login failure) for user ((?:[^=\\]|\\.)*) from ([\da-fA-F.:]+) via </regex>
  <order>action, dstuser, srcip</order>
</decoder>

<decoder name="mikrotik-fields">
  <parent>mikrotik</parent>
  <regex type="pcre2">^(?:[a-z\d-]+,[a-z\d,-]+ |(?:CEF:)?\d\|MikroTik\|.*? msg=)?\x3c([\da-f.:]+)>: user (.*) (authentication failed)</regex>
  <order>srcip, dstuser, action</order>
</decoder>

<!--
  Access logs in the common and the combined format, also with a virtual host in
  front, and the error logs of nginx and Apache 2.4. Each log has one decoder
  for files and one for syslog.
-->
<decoder name="web-accesslog">
  <type>web-log</type>
  <prematch type="pcre2">^[\w.:-]+,? \S+ .+?/\d{4}:\d\d:\d\d:\d\d [+-]\d{4}\] "</prematch>
</decoder>

<decoder name="web-accesslog">
  <type>web-log</type>
  <program_name>^nginx|^apache|^httpd</program_name>
  <prematch type="pcre2">^[\w.:-]+,? \S+ .+?/\d{4}:\d\d:\d\d:\d\d [+-]\d{4}\] "</prematch>
</decoder>

<!--
  The field "protocol" is the method and "id" the status. Servers escape the
  quotes that a client sends, so the first plain quote ends the request.
-->
<decoder name="web-accesslog-request">
  <parent>web-accesslog</parent>
  <regex type="pcre2">^(?:[\w.-]+:\d+ |[\w.-]*[a-z] )?(?:::ffff:)?([\w:][^ ,]*)[ ,].+?\] "</regex>
  <regex type="pcre2">([A-Z_]*) ?([^"\\ ]*(?:(?: |\\.)[^"\\ ]*)*?)(?: HTTP/[\d.]+)?" (\d{3})</regex>
  <order>srcip, protocol, url, id</order>
</decoder>

<decoder name="nginx-errorlog">
  <prematch type="pcre2">^\d{4}/\d\d/\d\d \d\d:\d\d:\d\d \[[a-z]+\] \d+#\d+: </prematch>
</decoder>

<decoder name="nginx-errorlog">
  <program_name>^nginx</program_name>
  <prematch type="pcre2">^\d{4}/\d\d/\d\d \d\d:\d\d:\d\d \[[a-z]+\] \d+#\d+: </prematch>
</decoder>

<!-- A user name can't contain a colon. -->
<decoder name="nginx-errorlog-user">
  <parent>nginx-errorlog</parent>
  <prematch type="pcre2" offset="after_parent">^\*\d+ user "</prematch>
  <regex type="pcre2" offset="after_prematch">^([^:]*)"(?:: password mismatch| was not found in "[^"]*"), client: ([^,]+)</regex>
  <order>dstuser, srcip</order>
</decoder>

<!--
  nginx writes the client's text unescaped before and after the address. A line
  with two addresses gets no srcip, because either can be forged.
-->
<decoder name="nginx-errorlog-client">
  <parent>nginx-errorlog</parent>
  <prematch>, client: </prematch>
  <regex type="pcre2" offset="after_parent">^(?>.*?, client: )([\da-f.:]+), server: (?!.*, client: )</regex>
  <order>srcip</order>
</decoder>

<decoder name="apache-errorlog">
  <prematch type="pcre2">^(?:\[\w{3} \w{3} [\d :.]+\] )?\[[\w-]*:[a-z]+\d?\] \[pid \d+[^\]]*\] </prematch>
</decoder>

<decoder name="apache-errorlog">
  <program_name>^apache|^httpd</program_name>
  <prematch type="pcre2">^(?:\[\w{3} \w{3} [\d :.]+\] )?\[[\w-]*:[a-z]+\d?\] \[pid \d+[^\]]*\] </prematch>
</decoder>

<decoder name="apache-errorlog-fields">
  <parent>apache-errorlog</parent>
  <regex type="pcre2" offset="after_parent">^(?:\S+\(\d+\): )?(?:\(-?\d+\)[^:]+: )?\[(?:client|remote) ([\da-f.:]+):(\d+)\]</regex>
  <order>srcip, srcport</order>
</decoder>

<decoder name="apache-errorlog-fields">
  <parent>apache-errorlog</parent>
  <regex type="pcre2" offset="after_parent">^\[client ([\d.]+)\]</regex>
  <order>srcip</order>
</decoder>

<decoder name="apache-errorlog-fields">
  <parent>apache-errorlog</parent>
  <regex type="pcre2" offset="after_parent">^(?:\S+\(\d+\): )?(?:\(-?\d+\)[^:]+: )?(?:\[[^\]]+\] )?(AH\d{5}): </regex>
  <order>id</order>
</decoder>

<decoder name="apache-errorlog-fields">
  <parent>apache-errorlog</parent>
  <regex type="pcre2" offset="after_parent">^\[[^\]]+\] AH0161[78]: user ([^:]*)(?:: authentication failure| not found:)</regex>
  <order>dstuser</order>
</decoder>

<!-- PAN-OS in its default format. A column that contains a comma is in quotes;
     (?>(?:"[^"]*")+,|[^,]*,){N} skips N columns. -->
<decoder name="paloalto" status="fallback">
  <prematch type="pcre2">^\d*,\d{4}/\d\d/\d\d \d\d:\d\d:\d\d,[\w-]*,</prematch>
</decoder>

<decoder name="paloalto-fields">
  <parent>paloalto</parent>
  <regex type="pcre2" offset="after_parent">^([A-Z-]+),([^,]*),</regex>
  <order>type, content_type</order>
</decoder>

<decoder name="paloalto-fields">
  <parent>paloalto</parent>
  <regex type="pcre2" offset="after_parent">^(?:TRAFFIC|THREAT),(?:[^,]*,){3}([^,]*),([^,]*),[^,]*,[^,]*,(?|"((?:[^"]|"")*)"|([^,]*)),(?>(?:"[^"]*")+,|[^,]*,){2}([^,]*),[^,]*,([^,]*),([^,]*),(?>(?:"[^"]*")+,|[^,]*,){6}(\d+),(\d+),(?:[^,]*,){3}([^,]*),([^,]*),</regex>
  <order>srcip, dstip, rule_name, application, source_zone, destination_zone, srcport, dstport, protocol, action</order>
</decoder>

<decoder name="paloalto-fields">
  <parent>paloalto</parent>
  <regex type="pcre2" offset="after_parent">^(?:TRAFFIC|THREAT),(?>(?:"[^"]*")+,|[^,]*,){8}(?|"([^"]+)"|([^,"]+)),</regex>
  <order>srcuser</order>
</decoder>

<decoder name="paloalto-fields">
  <parent>paloalto</parent>
  <regex type="pcre2" offset="after_parent">^(?:TRAFFIC|THREAT),(?>(?:"[^"]*")+,|[^,]*,){9}(?|"([^"]+)"|([^,"]+)),</regex>
  <order>dstuser</order>
</decoder>

<decoder name="paloalto-fields">
  <parent>paloalto</parent>
  <regex type="pcre2" offset="after_parent">^THREAT,(?>(?:"[^"]*")+,|[^,]*,){27}(?|"([^"]+)"|([^,"]+)),</regex>
  <order>url</order>
</decoder>

<decoder name="paloalto-fields">
  <parent>paloalto</parent>
  <regex type="pcre2" offset="after_parent">^THREAT,(?>(?:"[^"]*")+,|[^,]*,){28}(?|"((?:[^"]|"")*)"|([^,]*)),(?|"((?:[^"]|"")*)"|([^,]*)),([^,]*),</regex>
  <order>signature, category, severity</order>
</decoder>

<decoder name="paloalto-fields">
  <parent>paloalto</parent>
  <regex type="pcre2" offset="after_parent">^SYSTEM,(?>(?:"[^"]*")+,|[^,]*,){4}([^,]*),(?>(?:"[^"]*")+,|[^,]*,){4}([^,]*),(?|"((?:[^"]|"")*)"|([^,]*)),</regex>
  <order>event_id, severity, description</order>
</decoder>

<decoder name="paloalto-fields">
  <parent>paloalto</parent>
  <regex type="pcre2" offset="after_parent">^SYSTEM,auth,(?>(?:"[^"]*")+,|[^,]*,){9}"[\w ]*?(?:authenticated|failed authentication) for user (?|'(.*?)'|(\S+))\. </regex>
  <order>dstuser</order>
</decoder>

<!-- A client chooses its user name, so only the last address counts. -->
<decoder name="paloalto-fields">
  <parent>paloalto</parent>
  <regex type="pcre2" offset="after_parent">^SYSTEM,auth,.* From: ([\da-f.:]*[\da-f])\.?",</regex>
  <order>srcip</order>
</decoder>

<decoder name="paloalto-fields">
  <parent>paloalto</parent>
  <regex type="pcre2" offset="after_parent">^CONFIG,(?:[^,]*,){3}([^,]*),[^,]*,([^,]*),(?|"((?:[^"]|"")*)"|([^,]*)),[^,]*,([^,]*), ?(?|"((?:[^"]|"")*)"|([^,]*)),</regex>
  <order>srcip, action, srcuser, status, configuration_path</order>
</decoder>

<decoder name="paloalto-fields">
  <parent>paloalto</parent>
  <regex type="pcre2" offset="after_parent">^GLOBALPROTECT,(?>(?:"[^"]*")+,|[^,]*,){4}([^,]*),(?>(?:"[^"]*")+,|[^,]*,){3}(?|"((?:[^"]|"")*)"|([^,]*)),(?>(?:"[^"]*")+,|[^,]*,){15}([^,]*),</regex>
  <order>event_id, dstuser, status</order>
</decoder>

<!-- The client's public address is in the column for IPv4 or in that for IPv6. -->
<decoder name="paloalto-fields">
  <parent>paloalto</parent>
  <regex type="pcre2" offset="after_parent">^GLOBALPROTECT,(?>(?:"[^"]*")+,|[^,]*,){11}(?:(?:0\.0\.0\.0)?,)?+([\da-f.:]+),</regex>
  <order>srcip</order>
</decoder>

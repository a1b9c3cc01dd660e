<!-- The "fast" alert line of Snort and Suricata. -->
<decoder name="snort">
  <type>ids</type>
  <prematch type="pcre2">^\[\*\*\] \[\d+:\d+:\d+\] </prematch>
  <regex type="pcre2">^\S+ \[([\d:]+)\] (.+?) \[\*\*\].* \{(\S+)\} ((?:\w+:){7}\w+|\S+?)(?::\d+)? -> ((?:\w+:){7}\w+|\S+?)(?::\d+)?$</regex>
  <order>id, signature, protocol, srcip, dstip</order>
</decoder>

<!-- Squid's native access log, after the time stamp. -->
<decoder name="squid-accesslog">
  <type>squid</type>
  <prematch type="pcre2">^\d+ \S+ (?:TCP|UDP|TAG|NONE)\w*/\d{3} </prematch>
  <regex type="pcre2">^\d+ (\S+) (\w+)/(\d+) \d+ \S+ (\S+)</regex>
  <order>srcip, action, id, url</order>
</decoder>

<!-- Agents with the log format "eventlog". -->
<decoder name="windows">
  <type>windows</type>
  <program_name>^WinEvtLog$</program_name>
  <regex type="pcre2">^(.+?): (\w+)\((\d+)\): (.+?): </regex>
  <order>type, status, id, extra_data</order>
</decoder>

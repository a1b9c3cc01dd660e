<!-- Suricata's EVE records through syslog. -->
<decoder name="json" status="fallback">
  <program_name>^suricata$</program_name>
  <prematch>^{"timestamp":</prematch>
  <plugin_decoder>JSON_Decoder</plugin_decoder>
</decoder>

<!-- Alerts of Suricata and Snort through syslog, as from pfSense and OPNsense. -->
<decoder name="ids-syslog" status="fallback">
  <program_name>^suricata$|^snort$</program_name>
  <prematch type="pcre2">^(?:\[w?Drop\] )?\[\d+:\d+:\d+\] </prematch>
  <regex type="pcre2">\[([\d:]+)\] (.+?) (?:\[Classification: [^\]]*\] )?\[Priority: (\d+)\].* \{(\S+)\} ((?:\w+:){7}\w+|\S+?)(?::(\d+))? -> ((?:\w+:){7}\w+|\S+?)(?::(\d+))?$</regex>
  <order>id, signature, priority, protocol, srcip, srcport, dstip, dstport</order>
</decoder>

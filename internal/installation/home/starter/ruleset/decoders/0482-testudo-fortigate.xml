<!-- FortiOS 5.6 and later, in the formats default, csv and rfc5424. The names are
     Wazuh's: v5 for lines that name the device, v6 for the others. -->
<decoder name="fortigate-firewall-v5" status="fallback">
  <prematch type="pcre2">^(?:\w+=(?:"[^"]*"|[^ ,"]*)[ ,]){1,8}?devid="?F[\w-]+"?[ ,](?:\w+=[^ ,]*[ ,]){0,6}?logid="?\d{10}</prematch>
  <plugin_decoder>KeyValue_Decoder</plugin_decoder>
</decoder>

<decoder name="fortigate-firewall-v6" status="fallback">
  <prematch type="pcre2">^(?:\w+=(?:"[^"]*"|[^ ,"]*)[ ,]){1,12}?logid="?\d{10}"?[ ,]type=</prematch>
  <plugin_decoder>KeyValue_Decoder</plugin_decoder>
</decoder>

<!-- The same after a relay has added a tag. -->
<decoder name="fortigate-firewall-v5" status="fallback">
  <program_name />
  <prematch type="pcre2">^(?:\w+=(?:"[^"]*"|[^ ,"]*)[ ,]){1,8}?devid="?F[\w-]+"?[ ,](?:\w+=[^ ,]*[ ,]){0,6}?logid="?\d{10}</prematch>
  <plugin_decoder>KeyValue_Decoder</plugin_decoder>
</decoder>

<decoder name="fortigate-firewall-v6" status="fallback">
  <program_name />
  <prematch type="pcre2">^(?:\w+=(?:"[^"]*"|[^ ,"]*)[ ,]){1,12}?logid="?\d{10}"?[ ,]type=</prematch>
  <plugin_decoder>KeyValue_Decoder</plugin_decoder>
</decoder>

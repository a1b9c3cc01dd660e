<!--
  Windows events that arrive as log lines in JSON. This decoder has the name and the
  type of the built-in one for agents' event channels, so the same rules apply. It must
  load before the decoder "json".
-->
<decoder name="windows_eventchannel">
  <type>ossec</type>
  <prematch type="pcre2">^\{.*"win"\s*:\s*\{.*"providerName"</prematch>
  <plugin_decoder>JSON_Decoder</plugin_decoder>
</decoder>

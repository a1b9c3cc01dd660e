<!-- Lets the Windows rules of 4.7.5 see our cases, which are log lines in JSON. -->
<decoder name="windows_eventchannel">
  <type>ossec</type>
  <prematch>^{"win":</prematch>
  <plugin_decoder>JSON_Decoder</plugin_decoder>
</decoder>

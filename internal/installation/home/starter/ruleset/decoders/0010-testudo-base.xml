<!--
  Log lines that are a JSON object. Each member becomes a field.

  "testudo ruleset install" replaces the files of this directory. Put your own
  decoders into etc/decoders.
-->
<decoder name="json">
  <prematch>^{\s*"</prematch>
  <plugin_decoder>JSON_Decoder</plugin_decoder>
</decoder>

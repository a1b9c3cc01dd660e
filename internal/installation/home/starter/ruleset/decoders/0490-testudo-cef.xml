<!-- The Common Event Format of any product. After a syslog header, "CEF" passes
     for the program. -->
<decoder name="cef" status="fallback">
  <program_name>^CEF$</program_name>
  <prematch type="pcre2">^\d\|</prematch>
  <plugin_decoder>CEF_Decoder</plugin_decoder>
</decoder>

<decoder name="cef" status="fallback">
  <program_name />
  <prematch type="pcre2">^CEF: ?\d\|</prematch>
  <plugin_decoder>CEF_Decoder</plugin_decoder>
</decoder>

<decoder name="cef" status="fallback">
  <prematch type="pcre2">^(?:(?:[A-Z][a-z]{2} +\d+ (?:\d{4} )?|\d{4}-\d\d-\d\d[T ])\d\d:\d\d:\S+ +(?:[A-Z]{3,4} )?)?(?:[\w.:-]+ )?CEF: ?\d\|</prematch>
  <plugin_decoder>CEF_Decoder</plugin_decoder>
</decoder>

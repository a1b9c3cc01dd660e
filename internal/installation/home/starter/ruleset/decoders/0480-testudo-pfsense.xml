<!--
  pfSense and OPNsense: the packet filter, and the web interface.

  The decoders of devices have the status "fallback", so your own decoders come
  first. None has the type "firewall", which would discard packets without ports.
-->
<decoder name="pf" status="fallback">
  <program_name>^filterlog$</program_name>
</decoder>

<decoder name="pf-fields">
  <parent>pf</parent>
  <regex type="pcre2">^(?:[^,]*,){3}([^,]*),([^,]*),([^,]*),([^,]*),([^,]*),</regex>
  <order>id, interface, reason, action, direction</order>
</decoder>

<!-- The columns differ between IPv4 and IPv6. -->
<decoder name="pf-fields">
  <parent>pf</parent>
  <regex type="pcre2" offset="after_regex">^(?|4,(?:[^,]*,){7}([^,]*)|6,(?:[^,]*,){3}([^,]*),\d*),(\d*),([^,]+),([^,]+)</regex>
  <order>protocol, length, srcip, dstip</order>
</decoder>

<decoder name="pf-fields">
  <parent>pf</parent>
  <regex type="pcre2" offset="after_regex">^,(\d+),(\d+),</regex>
  <order>srcport, dstport</order>
</decoder>

<decoder name="pfsense-gui" status="fallback">
  <program_name>^php|^audit$|^opnsense$</program_name>
  <prematch type="pcre2">^(?:/\S+: )?(?:(?:webConfigurator|Web GUI) authentication error for |Successful login for user '|Configuration Change: |user \S+ changed configuration to )</prematch>
</decoder>

<!-- A client chooses its user name, so only the last address counts. -->
<decoder name="pfsense-gui-fields">
  <parent>pfsense-gui</parent>
  <regex type="pcre2">^(?:/\S+: )?(?:webConfigurator |Web GUI )?(authentication error|Successful login) for (?:user )?'(.*)' from:? ([\da-f.:]+)</regex>
  <order>action, dstuser, srcip</order>
</decoder>

<decoder name="pfsense-gui-fields">
  <parent>pfsense-gui</parent>
  <regex type="pcre2">^(?:/\S+: )?(?:Configuration Change:|user) (\S+)@([\da-f.:]*[\da-f])(?: \(.*?\))?(?::| changed configuration to \S+ in) (.*)</regex>
  <order>srcuser, srcip, change</order>
</decoder>

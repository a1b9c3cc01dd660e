<!-- Messages about a unit start with its name. -->
<decoder name="systemd">
  <program_name>^systemd$|^systemd-logind$|^systemd-coredump$</program_name>
  <regex type="pcre2">^(?:Unit )?(\S+\.(?:service|socket|mount|timer|scope|path|swap))[: ]</regex>
  <order>unit</order>
</decoder>

<!-- /var/log/dpkg.log. An action names the old version and then the new one. -->
<decoder name="dpkg-decoder">
  <prematch type="pcre2">^\d{4}-\d\d-\d\d [\d:]{8} (?:status [a-z-]+|install|upgrade|remove|purge|configure|trigproc) [^\s:]+:\w+ </prematch>
  <regex type="pcre2">^\S+ \S+ (status \S+|\w+) ([^\s:]+):(\w+) (\S+)(?: (\d\S*))?</regex>
  <order>dpkg_status, package, arch, version, new_version</order>
</decoder>

<!-- yum through syslog. -->
<decoder name="yum">
  <program_name>^yum$|^dnf$</program_name>
  <regex type="pcre2">^(Installed|Updated|Erased): (\S+)</regex>
  <order>action, package</order>
</decoder>

<!-- /var/log/yum.log has no host and no program, so the action looks like the
     program. -->
<decoder name="yum">
  <program_name>^Installed$|^Updated$|^Erased$</program_name>
  <regex type="pcre2">^(\S+)</regex>
  <order>package</order>
</decoder>

<!-- /var/log/dnf.rpm.log. -->
<decoder name="yum">
  <prematch type="pcre2">^(?:\S+ )?SUBDEBUG \w+: </prematch>
  <regex type="pcre2">SUBDEBUG (\w+): (\S+)</regex>
  <order>action, package</order>
</decoder>

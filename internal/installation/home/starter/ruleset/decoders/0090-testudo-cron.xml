<!-- (USER) ACTION (DETAIL), from Debian's cron and from cronie. -->
<decoder name="cron">
  <program_name>^cron$|^crond$|^crontab$|/cron$|/crontab$</program_name>
</decoder>

<decoder name="cron-command">
  <parent>cron</parent>
  <prematch type="pcre2">^\(\S+\) CMD </prematch>
  <regex type="pcre2">^\((\S+)\) (CMD) \((.*)\)</regex>
  <order>dstuser, action, command</order>
</decoder>

<decoder name="cron-table">
  <parent>cron</parent>
  <regex type="pcre2">^\((\S+)\) (REPLACE|DELETE|BEGIN EDIT|AUTH) \((?:(\S+)\))?</regex>
  <order>srcuser, action, dstuser</order>
</decoder>

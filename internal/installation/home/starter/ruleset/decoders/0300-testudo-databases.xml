<!--
  MySQL, MariaDB and PostgreSQL.
-->
<!--
  In this order: the log format mysql_log of agents, the error log of MySQL 8
  and later, the error log of MariaDB, and the general log of both.
  Pre-decoding takes up to two characters of "[ERROR]" as part of a time stamp
  in UTC.
-->
<decoder name="mysql_log">
  <prematch type="pcre2">^MySQL log: </prematch>
  <prematch type="pcre2">|^\[?\w+\] \[MY-\d+\] </prematch>
  <prematch type="pcre2">|^\d{4}-\d\d-\d\d [ \d]\d:\d\d:\d\d \d+ \[(?:Note|Warning|ERROR)\] </prematch>
  <prematch type="pcre2">|^[\d\s:]*(?:Connect|Query|Prepare|Execute|Quit)\t</prematch>
</decoder>

<decoder name="mysql_log">
  <program_name>^mysqld$|^mariadbd$</program_name>
</decoder>

<decoder name="mysql_log-denied">
  <parent>mysql_log</parent>
  <prematch type="pcre2">^(?:MySQL log: )?[-+\d\s:.TZ]*(?:(?:\[?[\w-]+\] )+|Connect\s+)?Access denied for user </prematch>
  <regex type="pcre2" offset="after_prematch">^'([^']*)'@'([^']+)'$</regex>
  <order>dstuser, srcip</order>
</decoder>

<!-- The last host counts, because a user name can contain one. -->
<decoder name="mysql_log-denied">
  <parent>mysql_log</parent>
  <regex type="pcre2">for user '(.*)'@'([^']+)' \(using password: \w+\)$</regex>
  <order>dstuser, srcip</order>
</decoder>

<!-- Any log_line_prefix that starts with the time, and messages in English. -->
<decoder name="postgresql_log">
  <prematch type="pcre2">^\[?\d{4}-\d\d-\d\d \d\d:\d\d:\d\d(?:\.\d+)? [\w+-]+[\] :].*?</prematch>
  <prematch type="pcre2">(?:LOG|ERROR|FATAL|PANIC|WARNING|NOTICE|INFO|DEBUG|DETAIL|HINT|CONTEXT|STATEMENT):  </prematch>
</decoder>

<decoder name="postgresql_log">
  <program_name>^postgres$</program_name>
</decoder>

<!--
  A line with two severities gets no srcip: a user name in the prefix or a
  statement has imitated a message.
-->
<decoder name="postgresql_log-fields">
  <parent>postgresql_log</parent>
  <regex type="pcre2">^(?>.*?:  )(?!.*:  )(?:no pg_hba.conf entry|pg_hba.conf rejects connection) for host "([\da-f.:]+)", user "([^"]*)"</regex>
  <order>srcip, dstuser</order>
</decoder>

<decoder name="postgresql_log-fields">
  <parent>postgresql_log</parent>
  <regex type="pcre2">FATAL:  (?:\w+ authentication failed for user|role) "([^"]*)"</regex>
  <order>dstuser</order>
</decoder>

<decoder name="postgresql_log-fields">
  <parent>postgresql_log</parent>
  <regex type="pcre2">^(?>.*?:  )(?!.*:  )connection authorized: user=(\S+)</regex>
  <order>dstuser</order>
</decoder>

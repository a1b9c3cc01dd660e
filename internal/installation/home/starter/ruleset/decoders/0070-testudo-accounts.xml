<!-- The shadow tools. Fields: dstuser is the account that changes, srcuser
     changes it. -->
<decoder name="useradd">
  <program_name>^useradd$</program_name>
</decoder>

<decoder name="useradd-user">
  <parent>useradd</parent>
  <prematch>^new user: </prematch>
  <regex type="pcre2">name=([^,]+), UID=(\d+), GID=(\d+), home=([^,]*), shell=([^,]*)</regex>
  <order>dstuser, uid, gid, home, shell</order>
</decoder>

<decoder name="useradd-group">
  <parent>useradd</parent>
  <prematch>^new group: </prematch>
  <regex type="pcre2">name=(([^,]+)), GID=(\d+)</regex>
  <order>dstuser, group, gid</order>
</decoder>

<decoder name="useradd-member">
  <parent>useradd</parent>
  <prematch>'</prematch>
  <regex type="pcre2">'([^']+)'(?: to group '([^']+)')?</regex>
  <order>dstuser, group</order>
</decoder>

<!-- 4.7.5 puts the name of a new group into dstuser, so both fields have it. -->
<decoder name="groupadd">
  <program_name>^groupadd$</program_name>
  <regex type="pcre2">^new group: name=(([^,]+)), GID=(\d+)</regex>
  <order>dstuser, group, gid</order>
</decoder>

<decoder name="open-userdel">
  <program_name>^userdel$</program_name>
  <regex type="pcre2">^delete user '([^']+)'</regex>
  <order>dstuser</order>
</decoder>

<decoder name="groupdel">
  <program_name>^groupdel$</program_name>
  <regex type="pcre2">^group '([^']+)'</regex>
  <order>group</order>
</decoder>

<decoder name="usermod">
  <program_name>^usermod$</program_name>
  <regex type="pcre2">'([^']+)'(?: (?:to|from) group '([^']+)')?</regex>
  <order>dstuser, group</order>
</decoder>

<decoder name="gpasswd">
  <program_name>^gpasswd$</program_name>
  <regex type="pcre2">^user (\S+) \w+ by (\S+) \w+ group (\S+)</regex>
  <order>dstuser, srcuser, group</order>
</decoder>

<decoder name="chfn">
  <program_name>^chfn$|^chsh$</program_name>
  <regex type="pcre2">^changed user '([^']+)'</regex>
  <order>dstuser</order>
</decoder>

# Turns on the logs that Testudo's rules need. Run it in PowerShell as an administrator.
# It turns nothing off, and you can run it again. Where Group Policy has an audit policy,
# that one returns at the next refresh: add the same subcategories there.
& {
    $ErrorActionPreference = 'Stop'

    # Subcategories are named by GUID, because their names depend on the language of Windows.
    function Enable-Audit([string] $Id, [switch] $AndFailures) {
        $arguments = @('/set', "/subcategory:{$Id-69AE-11D9-BED3-505054503030}", '/success:enable')
        if ($AndFailures) { $arguments += '/failure:enable' }
        $output = & "$env:SystemRoot\System32\auditpol.exe" $arguments
        if ($LASTEXITCODE -ne 0) { throw "Can't audit the subcategory ${Id}; run PowerShell as an administrator. $output" }
    }

    function Enable-Policy([string] $Key, [string] $Name) {
        # New-Item would empty a key that exists.
        if (-not (Test-Path $Key)) { $null = New-Item $Key -Force }
        Set-ItemProperty $Key -Name $Name -Value 1 -Type DWord
    }

    # Processes, with their command lines
    Enable-Audit '0CCE922B'              # Process Creation
    Enable-Policy 'HKLM:\SOFTWARE\Microsoft\Windows\CurrentVersion\Policies\System\Audit' 'ProcessCreationIncludeCmdLine_Enabled'

    # Logins
    Enable-Audit '0CCE9215' -AndFailures # Logon
    Enable-Audit '0CCE9217' -AndFailures # Account Lockout
    Enable-Audit '0CCE921C'              # Other Logon/Logoff Events
    Enable-Audit '0CCE923F' -AndFailures # Credential Validation

    # Accounts and groups
    Enable-Audit '0CCE9235'              # User Account Management
    Enable-Audit '0CCE9237'              # Security Group Management

    # Scheduled tasks and the clock. The System log has new services already.
    Enable-Audit '0CCE9227'              # Other Object Access Events
    Enable-Audit '0CCE9210'              # Security State Change

    # Remote commands over administrative shares, and reads of LSASS. The agent sends only a part of these.
    Enable-Audit '0CCE9244'              # Detailed File Share
    Enable-Audit '0CCE921F'              # Kernel Object

    # Policies and rights
    Enable-Audit '0CCE922F'              # Audit Policy Change
    Enable-Audit '0CCE9230'              # Authentication Policy Change
    Enable-Audit '0CCE9231'              # Authorization Policy Change

    # Only domain controllers and certificate authorities write these.
    Enable-Audit '0CCE9236'              # Computer Account Management
    Enable-Audit '0CCE9242' -AndFailures # Kerberos Authentication Service
    Enable-Audit '0CCE9240' -AndFailures # Kerberos Service Ticket Operations
    Enable-Audit '0CCE923B'              # Directory Service Access
    Enable-Audit '0CCE923C'              # Directory Service Changes
    Enable-Audit '0CCE9221'              # Certification Services

    # Script blocks of Windows PowerShell and of PowerShell 7, from their next start.
    # If PowerShell 7 didn't come from its MSI package, also run $PSHOME\RegisterManifest.ps1 in it.
    Enable-Policy 'HKLM:\SOFTWARE\Policies\Microsoft\Windows\PowerShell\ScriptBlockLogging' 'EnableScriptBlockLogging'
    Enable-Policy 'HKLM:\SOFTWARE\Policies\Microsoft\PowerShellCore\ScriptBlockLogging' 'EnableScriptBlockLogging'

    'Windows now logs processes, logins, changes and script blocks.'
}

# Stand-ins for the parts of Windows that the scripts use. They print each call that matters.
# $machine describes the host; the test sets it next.
$machine = @{ Signer = 'CN=Microsoft Windows Publisher, O=Microsoft Corporation, C=US'; Status = 'Valid'; Minor = 15 }

function Test-Path($Path) { $Path -like 'HKLM:*' }
function Set-ItemProperty {}
function Get-ItemProperty { if ($machine.Rules) { @{ Rules = [byte[]]$machine.Rules } } }
function Get-WinEvent { $machine.HasChannel }
function Get-CimInstance { if ($machine.Service) { @{ PathName = $machine.Service } } }
function Get-Service { [pscustomobject]@{ Status = 'Running' } }
function Restart-Service { 'call: restart' }
function Start-Service {}
function Invoke-WebRequest {}
function Expand-Archive {}
function Get-AuthenticodeSignature { @{ Status = $machine.Status; SignerCertificate = @{ Subject = $machine.Signer } } }

function Get-Item($Path) {
    $minor = if ($Path -eq $machine.Service) { $machine.Minor } else { 15 }
    @{ VersionInfo = @{ FileMajorPart = 15; FileMinorPart = $minor } }
}

function Start-Process($Program, $Arguments) {
    if ($Program -eq 'msiexec.exe') { return @{ ExitCode = [int]$machine.InstallerCode } }
    Write-Host "call: $($Arguments -replace ' ".*')"
    $machine.Service = 'C:\Windows\Sysmon64.exe'
    $machine.Rules = 1, 2
    @{ ExitCode = 0 }
}

$env:SystemRoot = 'stand-in'
${function:stand-in\System32\auditpol.exe} = { $global:LASTEXITCODE = 0 }


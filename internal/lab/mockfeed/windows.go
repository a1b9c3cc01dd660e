package mockfeed

import (
	"archive/zip"
	"fmt"
	"io"
	"time"
)

// firstMonth is the first month for which Microsoft's feed names builds.
var firstMonth = time.Date(2021, time.May, 1, 0, 0, 0, 0, time.UTC)

// WindowsBuild returns the build of Windows 11 24H2 and Windows Server 2025 that fixes the CVEs of
// WriteWindows up to a month, such as "26100.112".
func WindowsBuild(month time.Time) string { return fmt.Sprint("26100.", 100+monthNumber(month)) }

func monthNumber(t time.Time) int {
	return 12*(t.Year()-firstMonth.Year()) + int(t.Month()-firstMonth.Month())
}

// WriteWindows writes a zip archive with a document of Microsoft for each month up to now. Each has one CVE.
func WriteWindows(w io.Writer, now time.Time) error {
	const products = `<ProductID>1</ProductID><ProductID>2</ProductID>`
	archive := zip.NewWriter(w)
	for number := range monthNumber(now) + 1 {
		month := firstMonth.AddDate(0, number, 0)
		released := month
		if number == monthNumber(now) {
			released = now
		}
		entry, err := archive.CreateHeader(&zip.FileHeader{Name: month.Format("2006-Jan.xml"), Method: zip.Store})
		if err != nil {
			return err
		}
		_, err = fmt.Fprintf(entry, `<cvrfdoc><DocumentTracking><Identification><ID>%[1]s</ID></Identification>`+
			`<CurrentReleaseDate>%[2]s</CurrentReleaseDate></DocumentTracking>`+
			`<ProductTree><FullProductName ProductID="1">Windows Server 2025</FullProductName>`+
			`<FullProductName ProductID="2">Windows 11 Version 24H2 for x64-based Systems</FullProductName></ProductTree>`+
			`<Vulnerability><Title>A made-up flaw in Windows</Title><CVE>CVE-0000-%[3]d</CVE>`+
			`<Threats><Threat Type="Severity"><Description>Important</Description>%[4]s</Threat></Threats>`+
			`<Remediations><Remediation Type="Vendor Fix"><Description>900%[3]d</Description>%[4]s`+
			`<FixedBuild>10.0.%[5]s</FixedBuild><SubType>Security Update</SubType></Remediation></Remediations></Vulnerability></cvrfdoc>`,
			month.Format("2006-Jan"), released.UTC().Format("2006-01-02T15:04:05"), 2000+number, products, WindowsBuild(month))
		if err != nil {
			return err
		}
	}
	return archive.Close()
}

package config

import (
	"testing"

	"testudo/internal/platform/objectstore/storeconfig"
)

func TestBucket_HoldsAtEveryNameOfItsServer(t *testing.T) {
	t.Setenv("AWS_ENDPOINT_URL_S3", "")
	bucket := Bucket{Store: storeconfig.Config{URL: "s3://all/prod"}}
	for _, test := range []struct {
		environment, endpoint string
		want                  bool
	}{
		{"", "s3.eu-west-1.amazonaws.com", true},
		{"", "https://s3.cn-north-1.amazonaws.com.cn:443", true},
		{"", "s3.example.org", false},
		{"https://s3.example.org", "s3.example.org", true},
	} {
		t.Setenv("AWS_ENDPOINT_URL", test.environment)
		if bucket.Holds(storeconfig.Config{URL: "s3://all/prod/backups", Endpoint: test.endpoint}) != test.want {
			t.Errorf("wrong for %+v", test)
		}
	}
}

package bucket

import (
	"net/url"
	"testing"
)

func TestRegion(t *testing.T) {
	for _, test := range []struct{ host, variable, want string }{
		{"s3.eu-west-1.amazonaws.com", "", "eu-west-1"},
		{"S3.dualstack.eu-west-1.amazonaws.com:443", "us-east-2", "eu-west-1"},
		{"s3.cn-north-1.amazonaws.com.cn", "", "cn-north-1"},
		{"s3-accelerate.amazonaws.com", "us-east-2", "us-east-2"},
		{"s3.amazonaws.com", "us-east-2", "us-east-2"},
		{"127.0.0.1:9000", "", "us-east-1"},
	} {
		t.Setenv("AWS_REGION", test.variable)
		if got := regionOf(&url.URL{Host: test.host}); got != test.want {
			t.Errorf("%+v: got %s", test, got)
		}
	}
}

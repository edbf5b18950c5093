package redis

import "testing"

// The library replaces a timeout that is not set by 5 s, and "none" by 0.
func TestOnlyTheContextLimitsACommand(t *testing.T) {
	server := Connect(nil, "127.0.0.1:1")
	if o := server.Options(); o.ReadTimeout != 0 || o.WriteTimeout != 0 || !o.ContextTimeoutEnabled {
		t.Errorf("reads may take %v and writes %v", o.ReadTimeout, o.WriteTimeout)
	}
	if err := server.Close(); err != nil {
		t.Error(err)
	}
}

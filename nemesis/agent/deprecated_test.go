package agent

import (
	"encoding/json"
	"net"
	"strings"
	"testing"
)

func TestClientExchangesRequests(t *testing.T) {
	near, far := net.Pipe()
	defer far.Close()
	go func() {
		var request Request
		if json.NewDecoder(far).Decode(&request) == nil {
			_ = json.NewEncoder(far).Encode(Response{ID: request.ID, Error: "no process " + request.Signal.Process})
		}
	}()
	client := NewClient(near)
	defer client.Close()
	_, err := client.Do(t.Context(), Request{Signal: &SignalRequest{Process: "store"}})
	if err == nil || !strings.Contains(err.Error(), "no process store") {
		t.Errorf("Do returned %v, want the agent's error", err)
	}
}

func TestRolesRejectBadArguments(t *testing.T) {
	if Main([]string{"extra"}) == nil || Gate(nil) == nil {
		t.Error("Main accepted an argument, or Gate accepted no command")
	}
}

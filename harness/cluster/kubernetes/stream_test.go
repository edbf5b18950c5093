package kubernetes

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/gorilla/websocket"
	"k8s.io/apimachinery/pkg/util/remotecommand"
)

// The server's process exits once three pings have arrived on the otherwise idle stream.
func TestIdleStreamSendsPings(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		conn, err := new(websocket.Upgrader).Upgrade(w, r, nil)
		if err != nil {
			t.Error(err)
			return
		}
		defer conn.Close()
		pings, pong := 0, conn.PingHandler()
		conn.SetPingHandler(func(data string) error {
			pings++
			if pings == 3 {
				return conn.WriteMessage(websocket.BinaryMessage, append([]byte{remotecommand.StreamErr}, `{"status": "Success"}`...))
			}
			return pong(data)
		})
		conn.SetReadDeadline(time.Now().Add(time.Minute)) // as a load balancer would
		conn.ReadMessage()
	}))
	defer server.Close()
	conn, _, err := websocket.DefaultDialer.DialContext(t.Context(), "ws"+strings.TrimPrefix(server.URL, "http"), nil)
	if err != nil {
		t.Fatal(err)
	}
	s := newStream(conn, time.Millisecond, io.Discard, io.Discard)
	defer s.Close()
	<-s.ended
	if s.status != 0 || s.err != nil {
		t.Errorf("status %d, %v", s.status, s.err)
	}
}

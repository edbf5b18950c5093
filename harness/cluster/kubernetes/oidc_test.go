package kubernetes

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestOIDCAuthProvider(t *testing.T) {
	claims := fmt.Sprintf(`{"exp":%d}`, time.Now().Add(time.Hour).Unix())
	token := "e30." + base64.RawURLEncoding.EncodeToString([]byte(claims)) + ".c2ln"
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer "+token {
			http.Error(w, "no token", http.StatusUnauthorized)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"kind":"PodList","apiVersion":"v1","items":[]}`)
	}))
	defer server.Close()
	config := filepath.Join(t.TempDir(), "config")
	err := os.WriteFile(config, fmt.Appendf(nil, `
current-context: test
contexts: [{name: test, context: {cluster: test, user: test}}]
clusters: [{name: test, cluster: {server: %[1]q, insecure-skip-tls-verify: true}}]
users: [{name: test, user: {auth-provider: {name: oidc, config: {client-id: test, idp-issuer-url: %[1]q, id-token: %q}}}}]
`, server.URL, token), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("KUBECONFIG", config)
	api, err := connect()
	if err == nil {
		_, err = api.pods(t.Context(), map[string]string{"run": "test"})
	}
	if err != nil {
		t.Error(err)
	}
}

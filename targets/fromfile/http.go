package fromfile

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"strings"

	"github.com/rashomon-io/rashomon/harness"
)

// askHTTP sends the step's request and stores the reply in r.
//
// Only 307 and 308 ask the client to repeat a request unchanged, and so imply that it was not
// applied. Other redirects may follow a request that was.
func (a *asker) askHTTP(ctx context.Context, address string, s *step, r *reply) error {
	method, path, err := s.line.fill(r.question)
	if err != nil {
		return harness.Definite(err)
	}
	body, err := s.Body.fill(r.question)
	if err != nil {
		return harness.Definite(err)
	}
	r.sent = strings.TrimSpace(method + " " + path + " " + excerpt(body))
	credentials, address := cutCredentials(address)
	for hops := 0; ; hops++ {
		response, err := a.sendHTTP(ctx, s, r.question, method, "http://"+credentials+address+path, body)
		if err != nil {
			return err
		}
		err = r.readBody(response)
		response.Body.Close()
		repeat := r.Status == http.StatusTemporaryRedirect || r.Status == http.StatusPermanentRedirect
		next, invalid := response.Location()
		seeOther := r.Status == http.StatusFound || r.Status == http.StatusSeeOther
		r.leadsToResult = seeOther && invalid == nil && next.Host == address
		switch {
		case err != nil || !s.redirects || !repeat || invalid != nil:
			return err
		case hops == maxRedirects:
			return harness.Definite(fmt.Errorf("gave up after %d redirects", maxRedirects))
		case next.Scheme != "http":
			return harness.Definite(fmt.Errorf("redirected to a %.20q URL, but steps support only http", next.Scheme))
		}
		path = next.RequestURI()
		if next.Host == address {
			continue
		}
		if address, err = a.system.redirect(a.cluster, net.JoinHostPort(next.Hostname(), cmp.Or(next.Port(), "80"))); err != nil {
			return harness.Definite(err)
		}
		a.system.servedBy(ctx, a.cluster, address)
	}
}

// sendHTTP sends one request with the step's headers.
func (a *asker) sendHTTP(ctx context.Context, s *step, q question, method, url, body string) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return nil, harness.Definite(err)
	}
	for name, value := range s.Headers {
		said, err := value.fill(q)
		if err != nil {
			return nil, harness.Definite(err)
		}
		request.Header.Set(name, said)
		if strings.EqualFold(name, "Host") { // which net/http does not take from Header
			request.Host = said
		}
	}
	sendOnce(request)
	response, err := a.http.Do(request)
	if dialled, ok := errors.AsType[*net.OpError](err); ok && dialled.Op == "dial" {
		return nil, harness.Definite(err)
	}
	return response, err
}

// sendOnce keeps net/http from repeating a request after its connection has broken. The first attempt may have been applied,
// so the reply to the second would not describe the operation. See isReplayable in its request.go.
func sendOnce(request *http.Request) {
	switch request.Method {
	case http.MethodGet, http.MethodHead, http.MethodOptions, http.MethodTrace: // They are repeated if the body can be read again.
		request.Body = io.NopCloser(request.Body)
		request.GetBody = nil
	}
	for _, name := range []string{"Idempotency-Key", "X-Idempotency-Key"} { // Only this spelling counts, although a server takes any.
		if values, found := request.Header[name]; found {
			delete(request.Header, name)
			request.Header[strings.ToLower(name)] = values
		}
	}
}

// readBody stores the response in r.
func (r *reply) readBody(response *http.Response) error {
	content, err := io.ReadAll(io.LimitReader(response.Body, replyLimit+1))
	if err != nil {
		return err
	}
	if len(content) > replyLimit {
		return errLarge
	}
	r.Reply = nil // discard that of a redirect
	values := json.NewDecoder(bytes.NewReader(content))
	values.UseNumber()
	r.Status, r.body = response.StatusCode, string(content)
	r.unframed = response.ContentLength < 0 && len(response.TransferEncoding) == 0 && !response.Uncompressed
	if values.Decode(&r.Reply) != nil || len(bytes.TrimSpace(content[values.InputOffset():])) > 0 {
		r.Reply = r.body
	}
	r.Reply = withIntegers(r.Reply)
	return nil
}

var redirectStatus = regexp.MustCompile(`\b30[78]\b`)

// followsByDefault reports whether the step with this name follows redirects unless the file says otherwise. An HTTP
// step does not if its answer or the harness deals with them.
func (s *step) followsByDefault(name string, leaderOnly bool) bool {
	if !strings.HasPrefix(name, "client: ") && !strings.HasPrefix(name, "prepare") { // it concerns one node
		return false
	}
	return len(s.Redis) > 0 || !leaderOnly && name != "client: follow" && !redirectStatus.MatchString(s.Answer.source)
}

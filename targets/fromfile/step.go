package fromfile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os/exec"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
)

// A step is a question to a node, and how its reply is read. It has one of SQL, Redis, HTTP, Run and Go.
type step struct {
	SQL        statements      `json:"sql,omitempty" jsonschema:"SQL statement, or a list of statements run as one transaction; template values are passed as query parameters"`
	Redis      []text          `json:"redis,omitempty" jsonschema:"Redis command and its arguments"`
	HTTP       text            `json:"http,omitempty" jsonschema:"HTTP method and path, such as PUT /keys/{{.Key}}"`
	Headers    map[string]text `json:"headers,omitempty" jsonschema:"HTTP request headers"`
	Body       text            `json:"body,omitempty" jsonschema:"HTTP request body"`
	Run        []text          `json:"run,omitempty" jsonschema:"local command and its arguments; its standard output is the answer"`
	Go         string          `json:"go,omitempty" jsonschema:"Go main package to build and run like a run command: a directory, an import path, or PATH@VERSION"`
	Args       []text          `json:"args,omitempty" jsonschema:"arguments of the go package; an entry whose template expands to nothing is dropped"`
	BuildFlags []string        `json:"build-flags,omitempty" jsonschema:"flags of go build for the go package"`
	Address    text            `json:"address,omitempty" jsonschema:"address to connect to, such as {{.Ports.admin}} (default: the node's main port); for Redis, it may include credentials: user:secret@{{.Address}}"`
	Answer     text            `json:"answer,omitempty" jsonschema:"template that turns the reply into ok, no, fail or unknown, followed by any values; if the result is empty, the protocol's default applies"`

	Redirects *bool `json:"redirects,omitempty" jsonschema:"whether to follow redirects to other nodes: HTTP 307 and 308, or Redis MOVED and ASK (default: true under client and prepare, except for HTTP with leader-only or an answer that tests for a redirect)"`

	key        string      // where it is in the file, such as "client: read"
	line       requestLine // HTTP
	usual      text        // Answer
	source     goPackage   // Go
	database   *database
	redirects  bool // Redirects, or its default
	seesErrors bool // Answer uses .Error
	seesStatus bool // Answer uses .Status
	action     bool // it belongs to prepare, a fault or a maintenance operation

	quoted []*regexp.Regexp // the messages and codes that Answer looks for
}

// A question is what a step's templates are filled in from.
type question struct {
	Node     cluster.Node
	Address  string            // at which clients reach the node
	Ports    map[string]string // the same of further ports
	Dir      string            // of the file
	Options  map[string]string
	Settings map[string]string

	Op     history.Kind
	Key    string
	Values any    // []int64, or []string if the values are payloads
	Client string // a word that no other client has
	Member member // that joins or leaves, or is to lead

	Previous string // in a maintenance operation, the values of the previous step's answer
	kvFields

	place       place
	network     clientNetwork // in which commands run
	preliminary bool          // the step is follow, which only precedes the operation Op
}

// operation returns the client operation that the step performs, if any.
func (q question) operation() history.Kind {
	if q.preliminary {
		return ""
	}
	return q.Op
}

// A member is a node at the addresses by which nodes know each other.
type member struct {
	Node  cluster.Node
	Ports map[string]string
	ID    string // by which the others know it, if their list has told
}

// Value is what is to be written.
func (q question) Value() (any, error) {
	_, last, err := q.ends()
	return last, err
}

// Expected is what a compare-and-set takes to be there.
func (q question) Expected() (any, error) {
	first, _, err := q.ends()
	return first, err
}

// ends returns the first and the last of the Values.
func (q question) ends() (first, last any, err error) {
	values := reflect.ValueOf(q.Values)
	if q.Values == nil || values.Len() == 0 {
		return nil, nil, fmt.Errorf("the %s operation has no input value", q.Op)
	}
	return values.Index(0).Interface(), values.Index(values.Len() - 1).Interface(), nil
}

// A reply is what an Answer is filled in from.
type reply struct {
	question
	Status int    // of HTTP
	Reply  any    // Redis'; the body as JSON, or else as text; what the program wrote; all values of the last statement's rows
	Error  string // the error reply of Redis or SQL, or how an action's command failed

	sent     string // the request, for the log
	server   string // what the answer gives as served_by
	body     string // of HTTP
	null     bool   // Redis has replied with nil
	unframed bool   // the body ended with the connection, so it may be incomplete

	runaway error // of an answer template that exceeded its budget, which overrides every outcome

	jobs          bool // an add submits a job
	answered      bool // the step's own answer applied, not the default
	leadsToResult bool // the status is 302 or 303, and the location is on the same server
}

// refusable are the operations that a system may rightly refuse. A reply of Redis or SQL alone does not say that it has.
var refusable = []history.Kind{history.CompareAndSet, history.CreateIfAbsent, history.Acquire, history.Release, history.Transfer, history.Commit}

// refusingStatuses mean that the server has not executed the request (RFC 9110, section 15.5; RFC 4918; RFC 6585; RFC 7725;
// RFC 8470). The others promise nothing: etcd applies some writes that it answers with 429, and 406 may concern only the reply.
const refusingStatuses = "400 401 403 404 405 407 410 411 413 414 415 416 417 421 422 423 425 426 428 431 451"

// The usual answers.
const (
	plainAnswer = `ok {{.Reply}}`
	runAnswer   = `{{.Reply}}`
	httpAnswer  = `{{if and (lt .Status 300) (or (ne .Status 202) (not .Op))}}ok {{.Reply}}` + // which means "not yet"; of members, the list tells when
		`{{else if and (eq .Status 404) (eq .Op "read" "get")}}ok` +
		`{{else if and (eq .Status 409) (eq .Op "write" "cas" "create-if-absent" "put" "add" "increment" "enqueue" "dequeue" "append" "delete" "remove" "del")}}` +
		`unknown: ` + opclass.Conflict + `HTTP status {{.Status}}` + // A server that retries an update can conflict with its own first attempt.
		`{{else if and .Op (eq .Status 400 409) (or (contains "timeout" (lower .Reply)) (contains "timed out" (lower .Reply)) (contains "leadership lost" (lower .Reply)))}}` +
		`unknown: HTTP status {{.Status}}` + // Some servers use those for every error.
		`{{else if and (eq .Status 409 412) (eq .Op "read" "write" "get" "put" "add" "increment" "enqueue" "append" "read-all")}}fail: HTTP status {{.Status}}` + // which have no precondition
		`{{else if eq .Status 409 412}}no` +
		`{{else if eq .Status ` + refusingStatuses + `}}fail: HTTP status {{.Status}}` +
		`{{else if and (eq .Status 429) (eq .Op "read" "get" "read-all")}}fail: HTTP status {{.Status}}` + // which have no effect
		`{{else}}unknown: HTTP status {{.Status}}{{end}}`
)

// complete fills in the usual Answer, and refuses what can never be asked.
func (s *step) complete(example question) error {
	ways := 0
	for _, used := range []bool{len(s.SQL) > 0, len(s.Redis) > 0, !s.HTTP.isEmpty(), len(s.Run) > 0, s.Go != ""} {
		if used {
			ways++
		}
	}
	usual := plainAnswer
	switch {
	case ways != 1:
		return errors.New("a step needs exactly one of sql, redis, http or run, such as {redis: [GET, \"{{.Key}}\"]}, or go for a Go package")
	case s.Go == "" && len(s.Args)+len(s.BuildFlags) > 0:
		return errors.New("args and build-flags apply only to a go step")
	case len(s.SQL) > 0 && s.database == nil:
		return errors.New("an sql step requires the database key, such as database: {url: \"postgres://me@{{.Address}}/test\"}")
	case s.Redirects != nil && len(s.Redis) == 0 && s.HTTP.isEmpty():
		return errors.New("redirects applies only to http and redis steps")
	case !s.HTTP.isEmpty():
		var err error
		if s.line, err = newRequestLine(s.HTTP); err != nil {
			return err
		}
		usual = httpAnswer
	case s.isCommand() && s.action:
		usual = "ok"
	case s.isCommand():
		usual = runAnswer
	}
	if usual == plainAnswer && slices.Contains(refusable, example.Op) {
		if s.Answer.isEmpty() {
			return errors.New("this step needs an answer, or a rejected operation would count as successful; for example, answer: '{{if .Reply}}ok{{else}}no{{end}}'")
		}
		usual = "unknown: the step's answer template produced no output"
	}
	if isKV(example.Op) {
		var err error
		if usual, err = kvDefault(example.Op, usual, !s.Answer.isEmpty()); err != nil {
			return err
		}
		example.kvFields = exampleTxn()
	}
	s.usual, s.source = fixed(usual), newGoPackage(example.Dir, s.Go, s.BuildFlags)
	if !s.Answer.isEmpty() {
		s.Answer.template.Funcs(comparisons).Option("missingkey=default") // of a reply, anything may be missing
	}
	if s.Redirects != nil {
		s.redirects = *s.Redirects
	}
	s.seesErrors = s.answerUses(errorField)
	s.seesStatus = s.answerUses(statusField)
	s.quoted = s.quotedErrors()
	if isOperation := history.Kinds(nil).Of(example.Op).Object != "" || isKV(example.Op); isOperation && len(s.Redis)+len(s.SQL) > 0 {
		if err := s.checkErrorHandling(example); err != nil {
			return err
		}
	}
	if s.Address.isEmpty() {
		s.Address = fixed("{{.Address}}")
	}
	if _, err := fill(s.SQL, &bound{question: example}); err != nil {
		return err
	}
	_, err := fill(s.texts(), example)
	return err
}

// optionReference captures the map and the name in .Options.NAME and .Settings.NAME.
var optionReference = regexp.MustCompile(`[^\w)]\.(Options|Settings)\.(\w+)`)

// ignored returns notes on the parts of the step that have no effect.
func (s *step) ignored(example question) (notes []string) {
	if s.HTTP.isEmpty() && (len(s.Headers) > 0 || !s.Body.isEmpty()) {
		notes = append(notes, s.key+": ignored headers and body, which apply only to an http step")
	}
	if s.isCommand() && s.Address.source != "" {
		notes = append(notes, s.key+": ignored address, which does not apply to a run step")
	}
	for _, reference := range optionReference.FindAllStringSubmatch(s.Answer.source, -1) {
		values := example.Options
		if reference[1] == "Settings" {
			values = example.Settings
		}
		if _, defined := values[reference[2]]; !defined {
			notes = append(notes, fmt.Sprintf("%s: answer: .%s.%s is not defined, so it has no value", s.key, reference[1], reference[2]))
		}
	}
	return notes
}

// fill fills in the templates.
func fill(texts []text, from any) ([]string, error) {
	var all []string
	for _, t := range texts {
		filled, err := t.fill(from)
		if err != nil {
			return nil, err
		}
		all = append(all, filled)
	}
	return all, nil
}

// An asker carries out steps, over connections that it keeps. All methods may be called
// concurrently.
type asker struct {
	system  *system
	session *session
	cluster cluster.Cluster
	dial    func(ctx context.Context, address string) (net.Conn, error)
	http    http.Client

	mu        sync.Mutex
	servers   map[string]redisClient // Redis', by address
	databases map[string]connection  // by URL
}

func (s *system) newAsker(c cluster.Cluster) *asker {
	a := &asker{system: s, session: s.sessionOf(c), cluster: c, servers: map[string]redisClient{}, databases: map[string]connection{}}
	a.dial = func(ctx context.Context, address string) (net.Conn, error) { return s.dial(ctx, c, address) }
	a.http.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse } // the next request may be another one
	a.http.Transport = &http.Transport{DialContext: func(ctx context.Context, _, address string) (net.Conn, error) { return a.dial(ctx, address) }}
	return a
}

func (a *asker) close() {
	a.http.CloseIdleConnections()
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, server := range a.servers {
		server.Close()
	}
	for _, database := range a.databases {
		database.Close()
	}
	clear(a.servers)
	clear(a.databases)
}

// ask returns the words of the answer after ok or no. Its errors are those of a harness.Invoke.
func (a *asker) ask(ctx context.Context, s *step, q question) ([]string, error) {
	return a.exchange(ctx, s, &reply{question: q})
}

// exchange is ask for the question of r. It stores the reply in r.
func (a *asker) exchange(ctx context.Context, s *step, r *reply) (words []string, err error) {
	began := time.Now()
	defer func() {
		if r.runaway != nil {
			words, err = nil, r.runaway
		}
		a.system.servedBy(ctx, a.cluster, r.server)
		err = a.session.secrets.MaskError(err)
		a.log(s, r, began, err)
	}()
	q := r.question
	address, err := s.Address.fill(q)
	if err != nil {
		return nil, harness.Definite(err)
	}
	if s.Address.source != "" && q.operation() != "" && !s.isCommand() { // The step may name another node.
		a.system.servedBy(ctx, a.cluster, address)
	}
	switch {
	case len(s.SQL) > 0:
		r.Address = address
		return a.askSQL(ctx, s, r)
	case len(s.Redis) > 0:
		err = a.askRedis(ctx, address, s, r)
	case s.isCommand():
		err = a.run(ctx, s, r, &stderrSink{log: a.session.logs.stderr, source: s.key + " on " + q.Node})
	default:
		r.jobs = a.session.jobs
		err = a.askHTTP(ctx, address, s, r)
		if !r.succeeded() { // Errors quote the start of the body, which may end within a secret.
			r.body = a.session.secrets.Mask(r.body)
		}
	}
	if err != nil {
		return s.readError(r, err)
	}
	return s.read(r)
}

// log records a step's request, reply and outcome.
func (a *asker) log(s *step, r *reply, began time.Time, err error) {
	log := a.session.logs.requests
	if log == nil {
		return
	}
	outcome := "ok"
	switch {
	case errors.Is(err, harness.ErrPrecondition):
		outcome = "no"
	case harness.IsDefinite(err):
		outcome = "fail: " + excerpt(err.Error())
	case err != nil:
		outcome = "unknown: " + excerpt(err.Error())
	}
	log.add(s.key+" on "+r.Node, fmt.Sprintf("%.400s => %s => %s (%v)", r.sent, r.summary(), outcome, time.Since(began).Round(time.Microsecond)))
}

// summary returns the HTTP status, if there is one, and the start of the reply.
func (r *reply) summary() string {
	switch {
	case r.Status != 0:
		return strings.TrimSuffix(fmt.Sprintf("HTTP status %d: %s", r.Status, excerpt(r.body)), ": ")
	case r.Error != "":
		return excerpt(r.Error)
	case r.null:
		return "null"
	case r.Reply == nil:
		return "no reply"
	}
	if list, ok := r.Reply.([]any); ok { // Formatting a large set would slow the client down.
		return excerpt(fmt.Sprint(list[:min(len(list), quoteLimit)]))
	}
	return excerpt(r.text())
}

// read returns the words of the reply's answer after ok or no.
func (s *step) read(received *reply) ([]string, error) {
	r := *received
	said, hint, err := s.answerTo(received)
	if err != nil {
		return nil, r.templateError(err)
	}
	said, received.server = cutServedBy(said)
	words, err := parseOutcome(said, "")
	if err == nil {
		return words, s.overlookedError(r)
	}
	if r.Status == 0 || errors.Is(err, harness.ErrPrecondition) {
		return words, err
	}
	switch body := excerpt(r.body); { // Quote the body, unless the answer does.
	case strings.HasSuffix(strings.TrimSpace(said), fmt.Sprint("HTTP status ", r.Status)) && body != "":
		err = fmt.Errorf("%w: %s", err, body)
	case len(words) == 0 || !r.succeeded() && !strings.Contains(said, asText(r.Reply)) && !strings.Contains(said, body):
		err = fmt.Errorf("%w (%s)", err, r.summary())
	}
	return words, fmt.Errorf("%w%s", err, hint)
}

// missingField is what a template prints for a field that the reply lacks.
const missingField = "<no value>"

// splitAnswer returns the first word of an answer, and the others.
func splitAnswer(said string) (outcome string, values []string) {
	said = strings.ReplaceAll(strings.ReplaceAll(said, missingField, ""), "<nil>", "")
	words := strings.FieldsFunc(said, func(r rune) bool { return strings.ContainsRune(" \t\r\n[],", r) })
	if len(words) == 0 {
		return "", nil
	}
	return strings.TrimSuffix(words[0], ":"), words[1:]
}

// parseOutcome returns the words of an answer after ok or no. A bare fail or unknown takes errorReply
// as its message.
func parseOutcome(said, errorReply string) ([]string, error) {
	outcome, values := splitAnswer(said)
	switch outcome {
	case "":
		return nil, errors.New("the step's answer is empty (want ok, no, fail or unknown)")
	case "ok", "no", "fail", "unknown", "unsupported":
	default:
		return nil, fmt.Errorf("invalid answer %.60q (want ok, no, fail or unknown, followed by any values)", said)
	}
	return values, answer{Outcome: outcome, Error: cmp.Or(strings.Join(values, " "), errorReply)}.err()
}

// replyLimit bounds the body of a reply, and what a program writes, in bytes.
const replyLimit = 16 << 20

var errLarge = fmt.Errorf("the reply is longer than %d bytes", replyLimit)

// run stores what a program writes in r.
func (a *asker) run(ctx context.Context, s *step, r *reply, stderr *stderrSink) error {
	q := r.question
	q.Address, q.Ports = inside(q.network, q.Address, q.Ports)
	words, err := s.command(q)
	if err != nil {
		return harness.Definite(err)
	}
	r.sent = strings.Join(words, " ")
	var said bounded
	defer stderr.flush()
	switch err := a.runCommand(ctx, s, q, words, &said, stderr); {
	case said.full:
		return fmt.Errorf("%s: %w", words[0], errLarge)
	case err != nil:
		return fmt.Errorf("%s: %w: %s", words[0], err, cmp.Or(stderr.quote(), "no output on standard error"))
	}
	r.Reply = said.String()
	return nil
}

// commandIn returns a command that runs in dir.
func commandIn(dir string, words []string, stdout, stderr io.Writer) *exec.Cmd {
	cmd := exec.Command(words[0], words[1:]...)
	cmd.Dir, cmd.WaitDelay, cmd.Stdout, cmd.Stderr = dir, endPatience, stdout, stderr
	return cmd
}

// A bounded buffer takes no more than replyLimit, and then breaks the pipe of who writes.
type bounded struct {
	strings.Builder
	full bool
}

func (b *bounded) Write(text []byte) (int, error) {
	if b.full = b.full || b.Len()+len(text) > replyLimit; b.full {
		return 0, errLarge
	}
	return b.Builder.Write(text)
}

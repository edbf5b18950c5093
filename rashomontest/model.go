package rashomontest

import (
	"context"
	"errors"
	"math/rand/v2"
	"reflect"

	"github.com/rashomon-io/rashomon/internal/describe/typedmodel"
)

// A Model says what clients do and which answers are correct. [Porcupine] is the only implementation.
type Model interface {
	workload() (*typedmodel.Workload, error)
	rehearsed() (*typedmodel.Workload, error)
	inputType() reflect.Type
}

// Porcupine tests a system against an existing Porcupine model, whose inputs have type I and whose outputs have type O.
// C is the type of the client that [System.Dial] returns. It needs Model, one of Input and NewSession, and one of Run
// and RunKey.
//
// Inputs and outputs may have any type, and the verdict is the one that Porcupine gives for them. To check a saved run
// again, pass its directory to the test that recorded it, as in "go test -run TestModel -rashomon.check DIR".
type Porcupine[C, I, O any] struct {
	// Model is a porcupine.Model or a porcupine.NondeterministicModel. Its initial state must be that of a new cluster.
	Model any
	// Input returns the input of an operation. It is called concurrently, and also to try the model before the trial.
	Input func(Draw) I
	// NewSession replaces Input if an input depends on earlier replies. It returns the initial state of a client.
	NewSession func() Session[I, O]
	// Run performs the operation once, and returns its output. If the outcome is not known, as after a timeout, it must
	// return an error, even if the model has an output for that; see also [Definite].
	Run func(ctx context.Context, client C, input I) (O, error)
	// RunKey replaces Run for a model of a single object, such as one register, if the system can hold many. Each key
	// is checked as a separate instance of the model, which is much faster than one long history.
	RunKey func(ctx context.Context, client C, key string, input I) (O, error)

	// Unknown, if not nil, returns the model's own output for an operation whose outcome is unknown. Step must accept
	// it in place of any other output, and return the state after the operation.
	//
	// By default, the check tries the zero value, that value with each boolean field set, frequent recorded outputs,
	// and outputs made from other operations' inputs. If those do not predict the effects of the acknowledged
	// operations, a violation that an operation of unknown outcome might explain is inconclusive.
	Unknown func(I) O
	// ReadOnly, if not nil, reports whether an operation leaves every state unchanged. That makes the check faster and
	// the witness of a violation shorter.
	ReadOnly func(I) bool
}

// A Session is what one client remembers of its replies, such as a revision, an ETag or a fencing token. It lasts for
// the whole trial, across the calls of [System.Dial], and is used by one goroutine at a time.
//
// Replays and shrinking pass the recorded draws to new sessions, so the inputs follow the replies of the new run.
// Sessions must therefore share no state. The readiness probe and each final read come from a new session, so its
// possible inputs should include a read.
type Session[I, O any] interface {
	// Input returns the client's next input. It must not change the session, because not every input is run.
	Input(Draw) I
	// Observe receives an operation for which Run or RunKey returned no error, before the next call of Input. The key
	// is that of its Draw. Observe must not modify the input or the output.
	Observe(key string, input I, output O)
}

// A Draw is the material for one input. Use no other source of randomness, so that a seed repeats its trial.
type Draw struct {
	*rand.Rand
	// Key is one of the few keys that clients currently share. New ones replace them as the trial goes on, which keeps
	// each partition of the history short.
	Key string
	// Unique is positive, and differs for every operation of a trial. Writing it makes every stale read visible.
	Unique int
}

func (Porcupine[C, I, O]) inputType() reflect.Type { return reflect.TypeFor[I]() }

// workload returns the workload for a new trial.
func (p Porcupine[C, I, O]) workload() (*typedmodel.Workload, error) {
	if savedRun != "" {
		return nil, errors.New("-rashomon.check does not apply to System.Trial; pass the system to Run instead")
	}
	return p.rehearsed()
}

func (p Porcupine[C, I, O]) rehearsed() (*typedmodel.Workload, error) {
	if (p.Input == nil) == (p.NewSession == nil) || (p.Run == nil) == (p.RunKey == nil) {
		return nil, errors.New("it needs Input or else NewSession, and exactly one of Run and RunKey")
	}
	if p.NewSession != nil {
		p.Input = func(d Draw) I { return p.NewSession().Input(d) }
	}
	typed := func(input any) I { in, _ := input.(I); return in } // a nil interface has no type
	spec := typedmodel.Spec{
		Model: p.Model, Client: reflect.TypeFor[C](), In: reflect.TypeFor[I](), Out: reflect.TypeFor[O](), PerKey: p.RunKey != nil,
		Input: func(random *rand.Rand, key string, unique int) any { return p.Input(Draw{random, key, unique}) },
		Run: func(ctx context.Context, client Client, key string, input any) (any, error) {
			if p.RunKey != nil {
				return p.RunKey(ctx, client.(C), key, typed(input))
			}
			return p.Run(ctx, client.(C), typed(input))
		},
	}
	if p.NewSession != nil {
		spec.NewSession = func() typedmodel.Session { return untypedSession(p.NewSession()) }
	}
	if p.Unknown != nil {
		spec.Unknown = func(input any) any { return p.Unknown(typed(input)) }
	}
	if p.ReadOnly != nil {
		spec.ReadOnly = func(input any) bool { return p.ReadOnly(typed(input)) }
	}
	return typedmodel.New(spec)
}

func untypedSession[I, O any](session Session[I, O]) typedmodel.Session {
	return typedmodel.Session{
		Input: func(random *rand.Rand, key string, unique int) any { return session.Input(Draw{random, key, unique}) },
		Observe: func(key string, input, output any) {
			in, _ := input.(I) // a nil interface has no type
			out, _ := output.(O)
			session.Observe(key, in, out)
		},
	}
}

package capability

import (
	"context"
	"slices"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
)

// library has methods whose names and signatures match by accident.
type library struct{ deleted *int }

func (l *library) Delete(context.Context, string) error       { *l.deleted++; return nil }
func (l *library) RemoveFromSet(context.Context, int64) error { return nil }
func (l *library) CompareAndSet(_, _, _ string) bool          { return false }
func (l *library) Close() error                               { return nil }

// adapter only inherits them.
type adapter struct{ *library }

func (adapter) Read(context.Context, string) (int64, bool, error) { return 0, false, nil }
func (adapter) Write(context.Context, string, int64) error        { return nil }
func (adapter) Add(context.Context, int64) error                  { return nil }
func (adapter) Elements(context.Context) ([]int64, error)         { return nil, nil }

// complete declares its own, which do nothing.
type complete struct{ adapter }

func (complete) Delete(context.Context, string) error       { return nil }
func (complete) RemoveFromSet(context.Context, int64) error { return nil }

// forwarding declares the same call that the compiler would generate.
type forwarding struct{ adapter }

func (f *forwarding) Delete(ctx context.Context, key string) error { return f.library.Delete(ctx, key) }

type localReads struct{ complete }

func (localReads) Read(context.Context, string) (int64, bool, error) { return 0, false, nil }

type prefixed struct{ complete }

func (*prefixed) Read(context.Context, string) (int64, bool, error) { return 0, false, nil }
func (*prefixed) Write(context.Context, string, int64) error        { return nil }

type overInterface struct{ Deleter }

func (overInterface) Read(context.Context, string) (int64, bool, error) { return 0, false, nil }
func (overInterface) Write(context.Context, string, int64) error        { return nil }
func (overInterface) Close() error                                      { return nil }

type generic[T any] struct {
	library
	_ T
}

func (*generic[T]) Read(context.Context, string) (int64, bool, error) { return 0, false, nil }
func (*generic[T]) Write(context.Context, string, int64) error        { return nil }

type genericDeleter[T any] struct{ generic[T] }

func (*genericDeleter[T]) Delete(context.Context, string) error { return nil }

type recursive struct {
	*recursive
	adapter
}

type composed struct {
	ReadWriter
	Deleter
}

func TestOnlyOfferedDeletesCount(t *testing.T) {
	for name, c := range map[string]struct {
		client any
		want   bool
	}{
		"embedded library":             {adapter{}, false},
		"pointer to it":                {&adapter{}, false},
		"wrapper of it":                {struct{ adapter }{}, false},
		"recursive wrapper":            {recursive{recursive: &recursive{}}, false},
		"embedded interface":           {overInterface{}, false},
		"generic":                      {&generic[int]{}, false},
		"reads and writes replaced":    {&prefixed{}, false},
		"declared":                     {complete{}, true},
		"declared, by pointer":         {&complete{}, true},
		"declared, and forwarded":      {&forwarding{}, true},
		"declared by a generic type":   {&genericDeleter[string]{}, true},
		"wrapper of a complete client": {struct{ *complete }{}, true},
		"only reads replaced":          {localReads{}, true},
		"composed of parts":            {composed{}, true},
	} {
		if got := slices.Contains(Optional(c.client, "register", nil), history.Delete); got != c.want {
			t.Errorf("%s: deletes is %v, want %v", name, got, c.want)
		}
		if got := Inherited(c.client, "register"); got == c.want {
			t.Errorf("%s: inherited is %v, want %v", name, got, !c.want)
		}
	}
}

func TestOnlyOfferedRemovesCount(t *testing.T) {
	if got := Optional(adapter{}, "set", nil); got != nil {
		t.Errorf("an inherited method gives %v", got)
	}
	if got := Optional(complete{}, "set", nil); !slices.Equal(got, []history.Kind{history.Remove}) {
		t.Errorf("a declared method gives %v", got)
	}
}

type misdeclared struct{ adapter }

func (misdeclared) CompareAndSet(string) {}

func TestOnlyADeclaredCompareAndSetCanBeAMistake(t *testing.T) {
	if _, only := OnlyReadsAndWrites(adapter{}); !only {
		t.Error("the library's unrelated CompareAndSet counts")
	}
	if _, only := OnlyReadsAndWrites(misdeclared{}); only {
		t.Error("the client's own CompareAndSet is ignored, so its signature is not reported")
	}
}

package tracer

import "golang.org/x/sys/unix"

// arguments are those of a system call.
type arguments [6]uintptr

// int returns an argument whose type in C is int.
func (a arguments) int(i int) int { return decode[int](a[i]) }

// arguments returns those of the thread's present call.
func (t *thread) arguments() arguments {
	r := &t.regs
	return arguments{uintptr(r.Rdi), uintptr(r.Rsi), uintptr(r.Rdx), uintptr(r.R10), uintptr(r.R8), uintptr(r.R9)}
}

// call executes the thread's system call.
func (t *thread) call() result {
	if t.trap < uintptr(len(handlers)) && handlers[t.trap] != nil {
		return handlers[t.trap](t, t.arguments())
	}
	return t.forward(t.trap, t.arguments())
}

// A handler executes a system call. The functions args0 to args6 make one from a method with named parameters.
type handler func(*thread, arguments) result

// A parameter is the type of an argument. Go's int stands for that of C, and uintptr for addresses and sizes.
type parameter interface {
	int | int32 | uint32 | int64 | uint64 | uintptr
}

func decode[T parameter](register uintptr) T {
	if _, isInt := any(T(0)).(int); isInt {
		return T(int32(register))
	}
	return T(register)
}

// noEffect is the handler of a call that changes nothing that a simulated program depends on.
func noEffect(*thread, arguments) result { return 0 }

// failsWith returns the handler of a call that fails in the same way on many real machines.
func failsWith(errno unix.Errno) handler {
	return func(*thread, arguments) result { return fail(errno) }
}

func args0(f func(*thread) result) handler {
	return func(t *thread, _ arguments) result { return f(t) }
}

func args1[A parameter](f func(*thread, A) result) handler {
	return func(t *thread, a arguments) result {
		return f(t, decode[A](a[0]))
	}
}

func args2[A, B parameter](f func(*thread, A, B) result) handler {
	return func(t *thread, a arguments) result {
		return f(t, decode[A](a[0]), decode[B](a[1]))
	}
}

func args3[A, B, C parameter](f func(*thread, A, B, C) result) handler {
	return func(t *thread, a arguments) result {
		return f(t, decode[A](a[0]), decode[B](a[1]), decode[C](a[2]))
	}
}

func args4[A, B, C, D parameter](f func(*thread, A, B, C, D) result) handler {
	return func(t *thread, a arguments) result {
		return f(t, decode[A](a[0]), decode[B](a[1]), decode[C](a[2]), decode[D](a[3]))
	}
}

func args5[A, B, C, D, E parameter](f func(*thread, A, B, C, D, E) result) handler {
	return func(t *thread, a arguments) result {
		return f(t, decode[A](a[0]), decode[B](a[1]), decode[C](a[2]), decode[D](a[3]), decode[E](a[4]))
	}
}

func args6[A, B, C, D, E, F parameter](f func(*thread, A, B, C, D, E, F) result) handler {
	return func(t *thread, a arguments) result {
		return f(t, decode[A](a[0]), decode[B](a[1]), decode[C](a[2]), decode[D](a[3]), decode[E](a[4]), decode[F](a[5]))
	}
}

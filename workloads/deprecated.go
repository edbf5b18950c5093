package workloads

import "github.com/rashomon-io/rashomon/harness"

// Generator returns the operations of one worker.
//
// Deprecated: Use [Bank.Generators].
func (b Bank) Generator(worker harness.Worker) harness.Generator { return b.generator(worker) }

// Generator returns the operations of one worker.
//
// Deprecated: Use [Counter.Generators].
func (c Counter) Generator(worker harness.Worker) harness.Generator { return c.generator(worker) }

// Generator returns the operations of one worker.
//
// Deprecated: Use [IDs.Generators].
func (i IDs) Generator(worker harness.Worker) harness.Generator {
	return i.Generators([]harness.Worker{worker})[0]
}

// Generator returns the operations of one worker.
//
// Deprecated: Use [Lock.Generators].
func (l *Lock) Generator(worker harness.Worker) harness.Generator { return l.generator(worker) }

// Generator returns the operations of one worker.
//
// Deprecated: Use [Queue.Generators].
func (q Queue) Generator(worker harness.Worker) harness.Generator { return q.generator(worker) }

// Generator returns the operations of one worker.
//
// Deprecated: Use [Register.Generators].
func (r Register) Generator(worker harness.Worker) harness.Generator {
	return r.generator(worker, new(registerKnowledge))
}

// Generator returns the operations of one worker.
//
// Deprecated: Use [Set.Generators].
func (s Set) Generator(worker harness.Worker) harness.Generator { return s.generator(worker) }

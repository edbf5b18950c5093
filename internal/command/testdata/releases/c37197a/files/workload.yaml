workload: register
weights: {read: 90, write: 10}
keys: 20
claims: {cap: AP, expect: [stale read], guarantees: [monotonic reads]}

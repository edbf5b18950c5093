name: nightly
target: [lww, {raft: {reads: [any]}}]
workload: register
nemesis: [partition]
world: process
nodes: 3
concurrency: 3
rate: 25
quiet: 500ms
duration: 2s
recovery: 2s
interval: 1s
seed: 1
seeds: 2
weight: {lww: 2}

package hunts

import (
	"bytes"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// These are positions among the fields that follow the name in /proc/PID/stat; see proc_pid_stat(5).
const (
	parentField    = 1
	firstTimeField = 11
	timeFields     = 4 // user and system time, of the process and of the children that it has waited for
)

const tick = 10 * time.Millisecond

// processorTime returns what a process and its descendants have used, including those that have ended.
func processorTime(root int) (total time.Duration) {
	used, children := map[int]time.Duration{}, map[int][]int{}
	paths, _ := filepath.Glob("/proc/[0-9]*/stat") // The pattern is valid.
	for _, path := range paths {
		text, _ := os.ReadFile(path)
		fields := strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:]))
		if len(fields) < firstTimeField+timeFields { // it has ended
			continue
		}
		pid, parent := number(filepath.Base(filepath.Dir(path))), number(fields[parentField])
		children[parent] = append(children[parent], pid)
		for _, ticks := range fields[firstTimeField:][:timeFields] {
			used[pid] += time.Duration(number(ticks)) * tick
		}
	}
	for tree := []int{root}; len(tree) > 0; tree = append(tree[1:], children[tree[0]]...) {
		total += used[tree[0]]
	}
	return total
}

func number(text string) int {
	n, _ := strconv.Atoi(text) // The kernel has written it.
	return n
}

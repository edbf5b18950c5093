package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"time"
)

// cleanCommit returns the checkout's commit, or an error if tracked files other than the pages differ from it.
func cleanCommit(ctx context.Context) (string, error) {
	changed, err := exec.CommandContext(ctx, "git", "status", "--short", "--untracked-files=no", "--", ".", ":!"+pagesDir).Output()
	if err != nil {
		return "", fmt.Errorf("git status: %w", err)
	}
	if len(changed) > 0 {
		return "", fmt.Errorf("commit these changes first, so that the results can name their commit:\n%s", changed)
	}
	commit, err := exec.CommandContext(ctx, "git", "rev-parse", "--short=8", "HEAD").Output()
	if err != nil {
		return "", fmt.Errorf("git rev-parse: %w", err)
	}
	return strings.TrimSpace(string(commit)), nil
}

// A meter measures how long commands take, and how busy the machine is meanwhile.
type meter struct {
	began time.Time
	idle  time.Duration
}

func startMeter() meter { return meter{time.Now(), idleTime()} }

// describe returns the sentences that follow a result. They leave out what only Linux reports, on other systems.
func (m meter) describe(commit string) string {
	took := time.Since(m.began)
	machine := []string{fmt.Sprintf("%d cores", runtime.NumCPU())}
	if model := readField("/proc/cpuinfo", `model name\s*: (.*)`); model != "" {
		machine[0] += " (" + model + ")"
	}
	if kib, err := strconv.ParseFloat(readField("/proc/meminfo", `MemTotal:\s*(\d+)`), 64); err == nil {
		machine = append(machine, fmt.Sprintf("%.0f GiB", kib/(1<<20)))
	}
	if release := readField("/proc/sys/kernel/osrelease", `(\d+\.\d+)`); release != "" {
		machine = append(machine, "Linux "+release)
	}
	machine = append(machine, runtime.Version()+" for "+runtime.GOOS+"/"+runtime.GOARCH)
	text := fmt.Sprintf("Measured at commit %s on %s.\nIt took %v", commit, strings.Join(machine, ", "), took.Round(time.Second))
	if m.idle > 0 {
		idle := float64(idleTime()-m.idle) / float64(took) / float64(runtime.NumCPU())
		text += fmt.Sprintf(", in which the cores were %.0f%% idle", 100*idle)
	}
	return text + "."
}

// idleTime returns the sum of the cores' idle time since the machine started, or 0 if that is unknown.
func idleTime() time.Duration {
	idle, _ := time.ParseDuration(readField("/proc/uptime", ` ([\d.]+)`) + "s")
	return idle
}

// readField returns the first group of the pattern's first match in a file, or "" if there is none.
func readField(path, pattern string) string {
	data, _ := os.ReadFile(path)
	match := regexp.MustCompile(pattern).FindSubmatch(data)
	if match == nil {
		return ""
	}
	return string(match[1])
}

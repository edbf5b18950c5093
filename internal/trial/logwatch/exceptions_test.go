package logwatch

import (
	"strings"
	"testing"
)

func TestQuotesHaveTheCauseOfAnExit(t *testing.T) {
	frames := strings.Repeat("\tat a.B.c(B.java:1)\n", 20)
	chain := "a.WiringException: " + strings.Repeat("long ", 900) + "\n" + frames + "Caused by: a.NoiseException\n" + frames +
		"Caused by: a.BindException: the cause\nin two lines\n" + frames + "\t... 7 more\n"
	interrupted := strings.Repeat("ERROR [worker] Noise\njava.lang.InterruptedException: null\n"+frames, 8)
	python := pythonTraceback + "\n" + strings.Repeat("  File \"a.py\", line 1, in f\n    f()\n", 9)
	stopping := strings.Repeat("INFO stopping\n", 30)
	for name, c := range map[string]struct{ stderr, stdout string }{
		"innermost":             {stderr: chain + interrupted},
		"main thread":           {stderr: "ERROR [main] cannot start\n" + chain + "a.NoiseException\n" + frames},
		"after a harmless one":  {stderr: "a.NoiseException\n" + frames + stopping + chain + stopping},
		"on standard output":    {"WARNING: an option is deprecated\n", chain + interrupted},
		"Python":                {stderr: python + "OSError: the cause\n" + stopping},
		"Python's destructors":  {stderr: python + "OSError: the cause\nException ignored in: f\n" + python + "TypeError: Noise\n"},
		"not an exception":      {stderr: "a.RetryException\n" + frames + stopping + "ERROR the cause\n" + stopping},
		"an exception long ago": {stderr: "a.NoiseException\n" + frames + strings.Repeat(stopping, 4) + "the cause\n"},
		"only on stderr":        {"the cause\n", "a.RetryException\n" + frames},
	} {
		d := Dir(t.TempDir())
		write(t, d, "n1/stderr.log", c.stderr)
		write(t, d, "n1/stdout.log", c.stdout)
		for _, got := range []string{strings.Join(Shorten(d.LastLines("n1")), " | "), d.Excerpt("n1")} {
			if !strings.Contains(got, "the cause") || name != "an exception long ago" && strings.Contains(got, "Noise") {
				t.Errorf("%s: quoted %q", name, got)
			}
		}
	}
}

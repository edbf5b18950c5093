package view

import (
	"math"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// themes returns the CSS that has the light colours, and the CSS that has the dark ones.
func themes() (light, dark string) {
	for _, style := range []string{familyColours(), styleSource} {
		before, after, _ := strings.Cut(style, "@media (prefers-color-scheme: dark)")
		light += before
		dark += after
	}
	return light, dark
}

func TestCommonFaultsHaveDistinctColours(t *testing.T) {
	light, dark := themes()
	families := []string{"partition", "kill", "pause", "latency", "loss", "clock", "powerloss"}
	for _, style := range []string{light, dark} {
		colour := func(family string) []string {
			return regexp.MustCompile(`--` + family + `: #(..)(..)(..)`).FindStringSubmatch(style)[1:]
		}
		for i, a := range families {
			for _, b := range families[:i] {
				distance := 0.0
				for channel := range 3 {
					x, _ := strconv.ParseInt(colour(a)[channel], 16, 0)
					y, _ := strconv.ParseInt(colour(b)[channel], 16, 0)
					distance = math.Hypot(distance, float64(x-y))
				}
				if distance < 70 {
					t.Errorf("%s %v and %s %v are only %.0f apart", a, colour(a), b, colour(b), distance)
				}
			}
		}
	}
}

package mix

import (
	"cmp"
	"slices"
	"strconv"
)

// drawSettings chooses a value for each of the target's settings. The defaults are what most users run. Some code runs
// only if several thresholds are low, which independent choices seldom achieve, so some seeds give every setting its
// first value after the default.
func (m *Mix) drawSettings(d *draw) map[string]string {
	const independent, defaults, demanding = "independent", "default", "demanding"
	way := deal(d, "settings", []option[string]{
		{value: independent, weight: 11},
		{value: defaults, weight: 3},
		{value: demanding, weight: 6},
	})
	if way == demanding {
		return m.demandingSettings()
	}
	settings := map[string]string{}
	for _, setting := range m.target.Settings {
		if len(setting.Values) < 2 || way == defaults {
			continue
		}
		if i := d.random.IntN(len(setting.Values)); i > 0 { // The first value is the default.
			settings[setting.Name] = setting.Values[i]
		}
	}
	return settings
}

// demandingSettings gives every setting its first value after the default.
func (m *Mix) demandingSettings() map[string]string {
	settings := map[string]string{}
	for _, setting := range m.target.Settings {
		if len(setting.Values) > 1 {
			settings[setting.Name] = setting.Values[1]
		}
	}
	return settings
}

// extremeSettings is like demandingSettings, but takes the number that is farthest from the default, if there are several.
func (m *Mix) extremeSettings() map[string]string {
	settings := m.demandingSettings()
	for _, setting := range m.target.Settings {
		if len(setting.Values) > 2 {
			distance := func(value string) float64 { return ratioOf(value, setting.Values[0]) }
			settings[setting.Name] = slices.MaxFunc(setting.Values[1:], func(a, b string) int { return cmp.Compare(distance(a), distance(b)) })
		}
	}
	return settings
}

// ratioOf returns the larger of two positive numbers divided by the smaller, or 1 if they are anything else.
func ratioOf(first, second string) float64 {
	a, _ := strconv.ParseFloat(first, 64) // What is no number becomes 0.
	b, _ := strconv.ParseFloat(second, 64)
	if a > 0 && b > 0 {
		return max(a/b, b/a)
	}
	return 1
}

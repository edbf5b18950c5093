package mix

import "math/rand/v2"

const (
	// defaultSettingsShare is the percentage of the seeds that keep all the defaults, which are what most users run.
	defaultSettingsShare = 15
	// jointSettingsShare is the percentage of the other seeds of an unmodified server that give every setting its
	// first value after the default. Code often runs only if several thresholds are low: a snapshot is sent only if
	// snapshots are frequent and little of the log is kept. Independent choices seldom lower them all.
	jointSettingsShare = 35
)

// drawSettings chooses a value for each of the target's settings.
func (m *Mix) drawSettings(random *rand.Rand) map[string]string {
	if percent(random, defaultSettingsShare) {
		return nil
	}
	joint := m.freeServer && len(m.target.Settings) > 1 && percent(random, jointSettingsShare)
	settings := map[string]string{}
	for _, setting := range m.target.Settings {
		if len(setting.Values) < 2 {
			continue
		}
		i := random.IntN(len(setting.Values))
		if joint {
			i = 1
		}
		if i > 0 {
			settings[setting.Name] = setting.Values[i]
		}
	}
	return settings
}

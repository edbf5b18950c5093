package fromfile

import (
	"fmt"
	"maps"
	"slices"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
)

// settings returns the file's settings, sorted by name.
func (f *file) settings() (settings []harness.Setting) {
	for _, name := range slices.Sorted(maps.Keys(f.Settings)) {
		setting := harness.Setting{Name: name}
		for _, value := range f.Settings[name] {
			setting.Values = append(setting.Values, string(value))
		}
		settings = append(settings, setting)
	}
	return settings
}

// withSettings adds the default of each setting that the place lacks.
func (f *file) withSettings(place cluster.Place) (_ cluster.Place, err error) {
	if place.Settings, err = (harness.Target{Name: f.Name, Settings: f.settings()}).ResolveSettings(place.Settings); err != nil {
		return place, fmt.Errorf("settings: %w", err)
	}
	return place, nil
}

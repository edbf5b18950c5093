package fromfile

import (
	"fmt"
	"maps"
	"slices"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// settings returns the file's settings, sorted by name.
func (f *file) settings() (settings []harness.Setting) {
	for _, name := range slices.Sorted(maps.Keys(f.Settings)) {
		values := xslices.Map(f.Settings[name], func(value word) string { return string(value) })
		settings = append(settings, harness.Setting{Name: name, Values: values})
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
